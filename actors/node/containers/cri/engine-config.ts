// Reads the configuration of the running container engine: from its CRI status, or else from `containerd config dump`.

import { readFile } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { parse } from 'smol-toml';
import { z } from 'zod';
import { ok, runProgram, unwrap, type Result } from '../../../../runtime/index.ts';
import type { ContainerdClient } from './containerd-client.ts';
import type { CriClient } from './cri-client.ts';
import { dumpedRegistryConfig, parseStatusConfig, type RegistryConfig } from './registry-config.ts';

const DUMP_TIMEOUT_MS = 10_000;

export interface EngineConfig {
  /** Rejects if the configuration cannot be read. */
  readonly registries: () => Promise<RegistryConfig>;
  /** The name of the sandbox (pause) image; undefined if the engine answers but does not reveal it. */
  readonly sandboxImage: () => Promise<Result<string | undefined>>;
  /** Where containerd's CRI plugin keeps the pipes of containers; undefined for other engines, or without an answer. */
  readonly stateDirectory: () => Promise<string | undefined>;
}

interface DumpedConfig {
  readonly registries: RegistryConfig;
  readonly sandboxImage: string | undefined;
}

const stateSchema = z.object({ stateDir: z.string().min(1) });
const imagesSchema = z.object({
  registry: z.unknown().optional(),
  pinned_images: z.object({ sandbox: z.string().optional() }).optional(),
});
const dumpSchema = z.object({
  plugins: z.object({
    'io.containerd.cri.v1.images': imagesSchema,
    // Has the settings of a file in format version 2, if the dump does not migrate them.
    'io.containerd.grpc.v1.cri': z
      .object({ registry: z.unknown().optional(), sandbox_image: z.string().optional() })
      .optional(),
  }),
});

/** From the output of `containerd config dump` of containerd 2. Throws if it has another format. */
export function parseConfigDump(toml: string): DumpedConfig {
  const { plugins } = dumpSchema.parse(parse(toml, { integersAsBigInt: 'asNeeded' }));
  const { registry, pinned_images: pinned } = plugins['io.containerd.cri.v1.images'];
  const older = plugins['io.containerd.grpc.v1.cri'];
  return {
    registries: dumpedRegistryConfig(older?.registry ?? registry),
    sandboxImage: older?.sandbox_image ?? pinned?.sandbox,
  };
}

/** Runs `config dump` with the program and the config file of a running containerd. */
async function dumpConfig(pid: number): Promise<DumpedConfig> {
  const [argv0 = '', ...flags] = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
  // In another PID namespace, the same pid belongs to another program.
  if (basename(argv0) !== 'containerd') throw new Error(`process ${pid} is not containerd`);
  const file = /(?:^|\0)--?c(?:onfig)?[=\0]([^\0]+)/.exec(flags.join('\0'))?.[1];
  const config = file === undefined ? [] : ['--config', resolve(`/proc/${pid}/cwd`, file)];
  const options = { argv0, timeoutMs: DUMP_TIMEOUT_MS };
  const dump = await runProgram(`/proc/${pid}/exe`, [...config, 'config', 'dump'], options);
  return parseConfigDump(unwrap(dump));
}

/** Only the dump is cached, and only while the same containerd process runs. */
export function createEngineConfig(
  cri: Pick<CriClient, 'call'>,
  containerd: Pick<ContainerdClient, 'call'>,
): EngineConfig {
  let cached: { readonly pid: number; readonly config: DumpedConfig } | undefined;
  const readStatus = async (): Promise<Result<string>> => {
    const status = await cri.call('Status', { verbose: true });
    return status.ok ? ok(status.value.info['config'] ?? '{}') : status;
  };
  const readDump = async (): Promise<DumpedConfig> => {
    const { pid } = unwrap(await containerd.call('server', {})) as { readonly pid: number };
    if (cached?.pid !== pid) cached = { pid, config: await dumpConfig(pid) };
    return cached.config;
  };
  const nameSandboxImage = async (status: string): Promise<string | undefined> =>
    (JSON.parse(status) as { readonly sandboxImage?: string }).sandboxImage ??
    (await readDump()).sandboxImage;
  return {
    registries: async () =>
      parseStatusConfig(unwrap(await readStatus())) ?? (await readDump()).registries,
    sandboxImage: async () => {
      const status = await readStatus();
      return status.ok ? ok(await nameSandboxImage(status.value).catch(() => undefined)) : status;
    },
    stateDirectory: () =>
      readStatus()
        .then((status) => stateSchema.parse(JSON.parse(unwrap(status))).stateDir)
        .catch(() => undefined),
  };
}
