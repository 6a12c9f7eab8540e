// Adapter: probes the modules of the running and of the next kernel, and names the package that has one which this machine lacks.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { release } from 'node:os';
import { orUndefined, type Result } from '../../../runtime/index.ts';
import { runSystemTool } from '../containers/volumes/disk/system-tool.ts';
import { nextKernelRelease, type LostModule } from '../../objects/storage/next-kernel.ts';
import { missingModuleRemedy } from '../../objects/storage/volume-packages.ts';

const SYSTEM = '/etc/os-release';
const VOLUME_MODULES = ['drbd', 'btrfs'] as const;
const MODPROBE_TIMEOUT_MS = 100_000;
/** After this time, a failure that had another cause than a missing module is checked again. */
const PROBE_INTERVAL_MS = 600_000;

const probes = new Map<string, { readonly stamp: string; readonly result: Result<string> }>();

/** Idle peers check their capabilities periodically, so the result is cached until modules are installed or removed. */
export async function modprobe(...args: readonly string[]): Promise<Result<string>> {
  const index = statSync(`/lib/modules/${release()}/modules.dep`, { throwIfNoEntry: false });
  const stamp = `${index?.mtimeMs} ${Math.floor(performance.now() / PROBE_INTERVAL_MS)}`;
  const cached = probes.get(args.join());
  if (cached?.stamp === stamp) return cached.result;
  const result = await runSystemTool(MODPROBE_TIMEOUT_MS, 'modprobe', args);
  probes.set(args.join(), { stamp, result });
  return result;
}

const textOf = (path: string): string => orUndefined(() => readFileSync(path, 'latin1')) ?? '';

export const moduleRemedyHere = (module: 'drbd' | 'btrfs'): string =>
  missingModuleRemedy(module, textOf(SYSTEM), release(), process.arch);

/** The index of a kernel has most of a megabyte, so it is read again only after a change. */
let lastIndex: { readonly stamp: string; readonly modules: readonly string[] } | undefined;

function volumeModulesIn(directory: string): readonly string[] {
  const files = ['modules.dep', 'modules.builtin'].map((name) => `${directory}/${name}`);
  const stamp = [
    directory,
    ...files.map((file) => orUndefined(() => statSync(file).mtimeMs)),
  ].join();
  if (lastIndex?.stamp !== stamp) {
    const index = files.map(textOf).join('\n');
    lastIndex = { stamp, modules: VOLUME_MODULES.filter((name) => index.includes(`/${name}.ko`)) };
  }
  return lastIndex.modules;
}

/** The modules for volumes that are loaded now, and that the next kernel lacks. `root` is the top of the machine's files. */
export function lostModules(root = '', running = release()): readonly LostModule[] {
  const loaded = VOLUME_MODULES.filter((name) => existsSync(`${root}/sys/module/${name}`));
  if (loaded.length === 0) return [];
  const grub = (name: string): string =>
    textOf(`${root}/boot/grub/${name}`) || textOf(`${root}/boot/grub2/${name}`);
  const next = nextKernelRelease({
    running,
    installed: (orUndefined(() => readdirSync(`${root}/boot`)) ?? []).flatMap(
      (name) => /^vmlinu[xz]-(\d.*)$/.exec(name)?.[1] ?? [],
    ),
    grubConfig: grub('grub.cfg'),
    grubEnvironment: grub('grubenv'),
  });
  if (next === undefined) return [];
  const present = volumeModulesIn(`${root}/lib/modules/${next}`);
  return loaded
    .filter((module) => !present.includes(module))
    .map((module) => ({
      module,
      release: next,
      remedy: missingModuleRemedy(module, textOf(root + SYSTEM), next, process.arch),
    }));
}
