// Reads the mount table, and makes this peer's mounts for pods: tmpfs and bind mounts. Linux, as root.

import { readFile } from 'node:fs/promises';
import { sep } from 'node:path';
import { runProgram, unwrap, type Result } from '../../../../../runtime/index.ts';
import { runSystemTool } from './system-tool.ts';

/** Whether mounting may work; in a container without the right to mount it still fails. */
export const mayMount = (): boolean => process.platform === 'linux' && process.getuid?.() === 0;

export interface MountPoint {
  readonly target: string;
  /** The file system type as mount(8) names it, such as `ext4`. */
  readonly type: string;
}

let lastRead: Promise<unknown> = Promise.resolve();
let nextRead: Promise<readonly MountPoint[]> | undefined;

/**
 * All mounts that this process sees, in the order in which they were mounted. Empty on systems other than Linux.
 *
 * Reading blocks while any mount is in progress, which takes seconds when many containers start on a busy machine.
 * So only one thread waits, and all callers that arrive meanwhile share the next read.
 */
export function readMounts(): Promise<readonly MountPoint[]> {
  nextRead ??= lastRead.then(() => {
    nextRead = undefined;
    return readTable();
  });
  lastRead = nextRead.catch(() => undefined);
  return nextRead;
}

async function readTable(): Promise<readonly MountPoint[]> {
  if (process.platform !== 'linux') return [];
  return (await readFile('/proc/self/mountinfo', 'utf8')).split('\n').flatMap((line) => {
    const [mountFields, source = ''] = line.split(' - ');
    const target = mountFields!.split(' ')[4];
    if (target === undefined) return [];
    return [{ target: target.replace(/\\(\d{3})/g, unescaped), type: source.split(' ')[0]! }];
  });
}

const unescaped = (_: string, octal: string): string =>
  String.fromCharCode(Number.parseInt(octal, 8));

/** The mounts at `path` and below, the deepest first. */
export const mountsBelow = async (path: string): Promise<readonly string[]> =>
  (await readMounts())
    .map(({ target }) => target)
    .filter((target) => target === path || target.startsWith(`${path}${sep}`))
    .toReversed();

/** Mounts a tmpfs, with `noswap` if the kernel has that option (Linux 6.4). Throws with the message of mount(8). */
export async function mountMemory(path: string, bytes: number | undefined): Promise<void> {
  const options = [
    'mode=0777',
    'nosuid',
    'nodev',
    ...(bytes === undefined ? [] : [`size=${bytes}`]),
  ];
  const mount = (...more: readonly string[]): Promise<Result<string>> =>
    runProgram('mount', ['-t', 'tmpfs', '-o', [...options, ...more].join(), 'skein', path]);
  if (!(await mount('noswap')).ok) unwrap(await mount());
}

/**
 * Mounts exactly what `source` is now, even if it is renamed later. Paths are used as they are, without resolving
 * links again.
 */
export async function bindMount(source: string, target: string): Promise<void> {
  unwrap(await runProgram('mount', ['--no-canonicalize', '--bind', source, target]));
}

/** A path may lead into a volume whose server does not answer. */
const UNMOUNT_TIMEOUT_MS = 20_000;

/** Unmounts everything at `path` and below, even mounts that are in use. Throws with the message of umount(8). */
export async function unmountBelow(path: string): Promise<void> {
  for (const target of await mountsBelow(path)) {
    const args = ['--no-canonicalize', '--lazy', target];
    unwrap(await runSystemTool(UNMOUNT_TIMEOUT_MS, 'umount', args));
  }
}
