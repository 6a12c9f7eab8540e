// Mounts a snapshot as containerd describes it, by mount(8). Linux, as root.

import { dirname, relative } from 'node:path';
import { runProgram, SkeinError, unwrap } from '../../../../runtime/index.ts';

/** The kernel takes one page of options, and silently truncates the rest. */
const OPTIONS_BYTES = 4_000;
const LAYERS = 'lowerdir=';

export interface SnapshotMount {
  readonly type: string;
  readonly source: string;
  readonly options: readonly string[];
}

/**
 * The arguments for mount(8) except the target, and the directory that their paths are relative to. Pure. Throws
 * `unsupported`.
 */
export function mountArguments(mounts: readonly SnapshotMount[]): {
  readonly args: readonly string[];
  readonly cwd: string;
} {
  const [mount, ...more] = mounts;
  if (mount === undefined || more.length > 0) {
    const why = `its snapshotter needs ${mounts.length} mounts: use containerd 2.2 or later`;
    throw new SkeinError('unsupported', why);
  }
  const { type, source, options } = mount;
  const isLayers = (option: string): boolean => option.startsWith(LAYERS);
  const layers = options.find(isLayers)?.slice(LAYERS.length).split(':');
  // Layers are SNAPSHOTS/NUMBER/fs. Relative to SNAPSHOTS their paths are short, and hundreds fit.
  const cwd = dirname(dirname(layers?.[0] ?? '/'));
  const short = `${LAYERS}${layers?.map((layer) => relative(cwd, layer)).join(':')}`;
  const allOptions = [...options.map((option) => (isLayers(option) ? short : option)), 'ro'].join();
  if (Buffer.byteLength(allOptions) > OPTIONS_BYTES) {
    throw new SkeinError('unsupported', `it has ${layers?.length} layers: build it with fewer`);
  }
  return { args: ['-t', type === 'bind' ? 'none' : type, '-o', allOptions, '--', source], cwd };
}

/** Throws with the message of mount(8). */
export async function mountSnapshot(
  mounts: readonly SnapshotMount[],
  target: string,
): Promise<void> {
  const { args, cwd } = mountArguments(mounts);
  // The new mount API allows only 256 bytes per option.
  const env = { LIBMOUNT_FORCE_MOUNT2: 'always' };
  unwrap(await runProgram('mount', [...args, target], { cwd, env }));
}
