// Applies through containerd's own API what CRI lacks: a container's resource limits, its umask and its stop signal.

import { constants } from 'node:os';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ProcessSettings } from '../../../kinds/pod/process-settings.ts';
import type { ContainerdClient } from './containerd-client.ts';

/** `JSON.rawJSON` keeps the 64-bit numbers of an OCI specification exact. */
const { rawJSON } = JSON as unknown as { readonly rawJSON: (text: string) => unknown };
const UNLIMITED = '18446744073709551615';
const REAL_TIME_SIGNALS = { SIGRTMIN: 34, SIGRTMAX: 64 } as const;

interface OciSpec {
  readonly process: {
    readonly user?: object;
    readonly rlimits?: readonly { readonly type: string }[];
  };
}

/** The JSON of an OCI specification, with these settings. */
export function withProcessSettings(
  json: string,
  { ulimits = [], umask }: ProcessSettings,
): string {
  const spec = JSON.parse(json, (_key, value: unknown, context?: { readonly source: string }) =>
    typeof value === 'number' ? rawJSON(context!.source) : value,
  ) as OciSpec;
  const limitOf = (value: number): unknown => (value < 0 ? rawJSON(UNLIMITED) : value);
  const own = ulimits.map(({ name, soft, hard }) => ({
    type: `RLIMIT_${name.toUpperCase()}`,
    soft: limitOf(soft),
    hard: limitOf(hard),
  }));
  const others = (spec.process.rlimits ?? []).filter(
    ({ type }) => !own.some((one) => one.type === type),
  );
  const user = { ...spec.process.user, umask };
  return JSON.stringify({
    ...spec,
    process: { ...spec.process, user, rlimits: [...others, ...own] },
  });
}

/** For a container that has not started. Errors: unsupported, unavailable. */
export async function applyProcessSettings(
  { call }: ContainerdClient,
  id: string,
  settings: ProcessSettings,
): Promise<Result<void>> {
  if ((settings.ulimits ?? settings.umask) === undefined) return ok(undefined);
  const found = await call('getContainer', { id });
  if (!found.ok && found.error.code === 'unsupported')
    return failed(new SkeinError('unsupported', 'ulimits and umask need containerd: remove them'));
  if (!found.ok) return found;
  const { spec } = (found.value as { container: { spec: { typeUrl: string; value: Uint8Array } } })
    .container;
  const value = Buffer.from(withProcessSettings(Buffer.from(spec.value).toString(), settings));
  const container = { id, spec: { typeUrl: spec.typeUrl, value } };
  const updated = await call('updateContainer', { container, updateMask: { paths: ['spec'] } });
  return updated.ok ? ok(undefined) : updated;
}

function signalNumber(name: string): number | undefined {
  const [, base, offset = '0'] = /^(SIGRTM(?:IN|AX))([-+]\d+)?$/.exec(name) ?? [];
  return base === undefined
    ? constants.signals[name as NodeJS.Signals]
    : REAL_TIME_SIGNALS[base as keyof typeof REAL_TIME_SIGNALS] + Number(offset);
}

/** Resolves with whether the container's first process has got the signal. */
export async function sendSignal(
  { call }: ContainerdClient,
  containerId: string,
  name: string,
): Promise<boolean> {
  const signal = signalNumber(name);
  return signal !== undefined && (await call('kill', { containerId, signal })).ok;
}
