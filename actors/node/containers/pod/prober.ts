// The port that runs a probe, and a pure function that turns a probe of the manifest into its target.

import type { Container, Probe } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import type { PodSandbox } from '../driver/container-driver.ts';
import { expandVariables } from '../manifest/variable-expansion.ts';
import type { ProbeOutcome } from './probe-result.ts';
import { timeoutMs } from './probe-state.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { revealCommand } from '../../../kinds/pod/concealed-command.ts';
import { isClosed } from '../../../objects/store/sealing/closed-secret.ts';
import { firstRequestOf } from '../../../kinds/pod/first-response.ts';

export type ProbeTarget =
  | {
      readonly type: 'http';
      readonly isTls: boolean;
      readonly host: string;
      readonly port: number;
      readonly path: string;
      readonly headers: readonly (readonly [string, string])[];
      readonly timeoutMs: number;
      /**
       * Whether this is a hook, for which any status is a success, and which falls back to HTTP if the server has no
       * TLS.
       */
      readonly isHook?: boolean;
    }
  | {
      readonly type: 'grpc';
      readonly host: string;
      readonly port: number;
      /** The service to check; '' for the whole server. */
      readonly service: string;
      readonly timeoutMs: number;
    }
  | {
      readonly type: 'tcp';
      readonly host: string;
      readonly port: number;
      /** The probe sends this, and waits until the program sends anything or closes the connection. */
      readonly request?: string;
      readonly timeoutMs: number;
    }
  | {
      readonly type: 'exec';
      readonly containerId: string;
      readonly command: readonly string[];
      readonly timeoutMs: number;
    };

export interface Prober {
  /** Never rejects. */
  readonly probe: (target: ProbeTarget, signal: AbortSignal) => Promise<ProbeOutcome>;
}

/** IPv6 addresses need brackets before a port. */
export const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host);

/** The action of a probe or a lifecycle hook. */
export type Handler = Pick<Probe, 'exec' | 'httpGet' | 'tcpSocket' | 'grpc'>;

/** As in the kubelet, a probe's command can refer to the variables whose values stand in the manifest. */
function expanded(probe: Probe, { env = [] }: Container): Probe {
  if (probe.exec?.command === undefined) return probe;
  const values = env.flatMap(({ name, value }) =>
    value === undefined ? [] : [[name, value] as const],
  );
  const variables = Object.fromEntries(values);
  const command = probe.exec.command.map((word) => expandVariables(word, variables) ?? word);
  return { ...probe, exec: { command } };
}

export const probeTarget = (
  probe: Probe,
  container: Container,
  containerId: string,
  sandbox: Pick<PodSandbox, 'address' | 'ports'>,
): Result<ProbeTarget> =>
  handlerTarget(expanded(probe, container), timeoutMs(probe), container, containerId, sandbox);

/** A first page may have to fill caches. */
const FIRST_RESPONSE_TIMEOUT_MS = 30_000;

/** For the readiness probe of a container that is not ready. Servers such as gunicorn listen before they can answer. */
export function awaitingResponse(target: ProbeTarget, pod: Stored<'Pod'>): ProbeTarget {
  const request = firstRequestOf(pod);
  return target.type === 'tcp' && request !== undefined
    ? { ...target, request, timeoutMs: FIRST_RESPONSE_TIMEOUT_MS }
    : target;
}

/** The target with the real words of a command that is concealed in one of the container's Secrets. */
export function revealed(
  target: ProbeTarget,
  { envFrom = [] }: Container,
  { pod, objects }: { readonly pod: Stored<'Pod'>; readonly objects: Pick<ObjectView, 'get'> },
): ProbeTarget {
  if (target.type !== 'exec') return target;
  const valueOf = (variable: string): string | undefined => {
    const encoded = envFrom
      .map(({ secretRef }) => objects.get('Secret', pod.metadata.namespace, secretRef?.name ?? ''))
      .map((secret) => (secret && !isClosed(secret) ? secret.data?.[variable] : undefined))
      .findLast((value) => value !== undefined);
    return encoded && Buffer.from(encoded, 'base64').toString();
  };
  return { ...target, command: revealCommand(target.command, valueOf) };
}

/** Errors: invalid (an undeclared port name, or no action). */
export function handlerTarget(
  { exec, httpGet, tcpSocket, grpc }: Handler,
  limitMs: number,
  container: Container,
  containerId: string,
  sandbox: Pick<PodSandbox, 'address' | 'ports'>,
): Result<ProbeTarget> {
  const limit = { timeoutMs: limitMs };
  if (exec !== undefined) {
    return ok({ type: 'exec', containerId, command: exec.command ?? [], ...limit });
  }
  const action = httpGet ?? tcpSocket ?? grpc;
  const port = action === undefined ? undefined : portOf(action.port, container);
  if (action === undefined || port === undefined) {
    const why = `container "${container.name}" declares no port "${action?.port}"`;
    return failed(new SkeinError('invalid', why));
  }
  // If the action names a host, the target is not the pod, so the pod's port mapping does not apply.
  const host = 'host' in action && action.host !== '' ? action.host : undefined;
  const served = sandbox.ports.find(({ containerPort }) => containerPort === port)?.servedPort;
  const target =
    host === undefined ? { host: sandbox.address, port: served ?? port } : { host, port };
  if (grpc !== undefined) {
    return ok({ type: 'grpc', ...target, service: grpc.service ?? '', ...limit });
  }
  if (httpGet === undefined) return ok({ type: 'tcp', ...target, ...limit });
  const { path, scheme, httpHeaders } = httpGet;
  return ok({
    type: 'http',
    isTls: scheme?.toUpperCase() === 'HTTPS',
    ...target,
    path: path === undefined || path === '' ? '/' : path.startsWith('/') ? path : `/${path}`,
    headers: (httpHeaders ?? []).map(({ name, value }) => [name, value]),
    ...limit,
  });
}

function portOf(port: number | string, container: Container): number | undefined {
  if (typeof port === 'number') return port;
  const named = container.ports?.find(({ name }) => name === port)?.containerPort;
  return named ?? (/^\d+$/.test(port) ? Number(port) : undefined);
}

/** The ports that a pod's containers declare, including sidecars. */
export function declaredPorts(
  pod: Stored<'Pod'>,
): readonly { readonly name: string; readonly containerPort: number }[] {
  return lastingContainers(pod.spec).flatMap(({ ports }) =>
    (ports ?? []).map(({ name, containerPort }) => ({ name: name ?? '', containerPort })),
  );
}
