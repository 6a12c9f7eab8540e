// The owners of copied files: which file systems have none that mean anything, and how `tar` sets another. Pure.

export interface FileOwner {
  readonly uid: number;
  readonly gid: number;
}

/** `UID` or `UID:GID`. */
export function parseOwner(text: string): FileOwner | undefined {
  const [, uid, gid = uid] = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(text) ?? [];
  return uid === undefined ? undefined : { uid: Number(uid), gid: Number(gid) };
}

/**
 * Whether containers see the owners that the folder's files have. They do not on macOS, or on a Windows drive under WSL.
 * `mounts` is the content of /proc/self/mounts, and `folder` has no links.
 */
export function hasRealOwners(platform: string, mounts: string, folder: string): boolean {
  if (platform !== 'linux') return false;
  const isAbove = (point: string): boolean =>
    `${folder}/`.startsWith(point.replaceAll('\\040', ' ').replace(/\/?$/, '/'));
  const [, , type, options = ''] =
    mounts
      .split('\n')
      .map((line) => line.split(' '))
      .filter(([, point]) => point !== undefined && isAbove(point))
      .toSorted((a, b) => a[1]!.length - b[1]!.length)
      .at(-1) ?? [];
  return type !== 'drvfs' && !options.includes('aname=drvfs');
}

/** `version` is the output of `tar --version`. macOS has bsdtar. */
export const ownerFlags = (version: string, { uid, gid }: FileOwner): readonly string[] =>
  version.includes('bsdtar')
    ? ['--uid', String(uid), '--gid', String(gid)]
    : [`--owner=${uid}`, `--group=${gid}`];
