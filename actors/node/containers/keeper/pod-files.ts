// The names of the files that a peer and a keeper share in a pod's directory.

export const KEEPER_CONFIG = 'keeper.json';
export const KEEPER_SOCKET = 'keeper.sock';
/** Exists while the pod has a deadline, and names the process of its fuse. */
export const FUSE_RECORD = 'fuse.json';

/** The claim of the only keeper of this generation. The next generation may start when that process has ended. */
export const claimName = (generation: number): string => `keeper.${generation}.claim`;

/** Undefined when `name` is not the name of a claim. */
export function generationOf(name: string): number | undefined {
  const match = /^keeper\.(\d+)\.claim$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}
