// The cgroup of a test machine, in every hierarchy of this kernel. The machine sees it as the root.

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';

const hierarchies = (): readonly string[] =>
  [...readFileSync('/proc/mounts', 'utf8').matchAll(/^\S+ (\/sys\/fs\/cgroup\S*) cgroup2? /gm)].map(
    ([, path]) => path!,
  );

/** Returns its directories. */
export const createCgroup = (name: string): readonly string[] =>
  hierarchies().map((hierarchy) => {
    const directory = join(hierarchy, name);
    mkdirSync(directory);
    // In cgroup v1, a cpuset without processors and memory nodes takes no process.
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      if (!existsSync(join(hierarchy, file))) continue;
      writeFileSync(join(directory, file), readFileSync(join(hierarchy, file)));
    }
    return directory;
  });

/** Waits until the kernel has released the processes that were killed in it. */
export async function removeCgroup(directories: readonly string[]): Promise<void> {
  const removeAll = (): Promise<void> => Promise.resolve(directories.forEach(removeTree));
  await eventually(removeAll, () => true);
}

function removeTree(directory: string): void {
  if (!existsSync(directory)) return;
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(join(directory, entry.name));
  }
  rmdirSync(directory);
}
