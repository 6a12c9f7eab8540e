// Reads containerd's registry configuration: mirrors and credentials in its config file, and hosts.toml files.

import { readdir, readFile } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { runProgram, unwrap } from '../../../../runtime/index.ts';
import type { ContainerdClient } from './containerd-client.ts';
import type { CriClient } from './cri-client.ts';
import {
  hostDirectories,
  overridesRegistry,
  parseConfigDump,
  parseStatusConfig,
} from './registry-config.ts';
import type { RegistryConfig } from './registry-config.ts';

const DUMP_TIMEOUT_MS = 10_000;

/** Runs `config dump` with the program and the config file of a running containerd. */
export async function dumpConfig(pid: number): Promise<RegistryConfig> {
  const [argv0 = '', ...flags] = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
  // In another PID namespace, the same pid belongs to another program.
  if (basename(argv0) !== 'containerd') throw new Error(`process ${pid} is not containerd`);
  const file = /(?:^|\0)--?c(?:onfig)?[=\0]([^\0]+)/.exec(flags.join('\0'))?.[1];
  const config = file === undefined ? [] : ['--config', resolve(`/proc/${pid}/cwd`, file)];
  const options = { argv0, timeoutMs: DUMP_TIMEOUT_MS };
  const dump = await runProgram(`/proc/${pid}/exe`, [...config, 'config', 'dump'], options);
  return parseConfigDump(unwrap(dump));
}

/** containerd reads these files at each pull, so they are not cached. */
async function hasHostsOverride(config: RegistryConfig, registry: string): Promise<boolean> {
  for (const directory of hostDirectories(config, registry)) {
    const names = await readdir(directory).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
    if (names === undefined) continue;
    if (!names.includes('hosts.toml')) return false;
    return overridesRegistry(await readFile(`${directory}/hosts.toml`, 'utf8'), registry);
  }
  return false;
}

/** Implements `ImageStore.overridesRegistry`. */
export function createRegistryCheck(
  cri: Pick<CriClient, 'call'>,
  containerd: Pick<ContainerdClient, 'call'>,
): (registry: string) => Promise<boolean> {
  let dumped: { readonly pid: number; readonly config: RegistryConfig } | undefined;
  const readConfig = async (): Promise<RegistryConfig> => {
    const status = await cri.call('Status', { verbose: true });
    if (!status.ok) throw status.error;
    const config = parseStatusConfig(status.value.info['config'] ?? '{}');
    if (config !== undefined) return config;
    const server = await containerd.call('server', {});
    if (!server.ok) throw server.error;
    const { pid } = server.value as { readonly pid: number };
    if (dumped?.pid !== pid) dumped = { pid, config: await dumpConfig(pid) };
    return dumped.config;
  };
  return async (registry) => {
    try {
      const config = await readConfig();
      const isNamed = config.registries.some((name) => name === '*' || name === registry);
      return isNamed || (await hasHostsOverride(config, registry));
    } catch {
      // A configuration that cannot be read, such as CRI-O's, may redirect pulls to any mirror.
      return true;
    }
  };
}
