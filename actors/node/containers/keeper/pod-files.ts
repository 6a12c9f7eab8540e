// The names that a peer and a keeper share: of the files in a pod's directory, and of its containers.

export const KEEPER_CONFIG = 'keeper.json';
export const KEEPER_SOCKET = 'keeper.sock';
/** Exists while the pod has a deadline, and identifies its watchdog process. */
export const WATCHDOG_RECORD = 'fuse.json';

/** The container id, which is also the value of the marker variable in the environment of the container's processes. */
export const containerId = (podUid: string, instance: string): string => `${podUid}/${instance}`;

/**
 * The name of the claim file that only one keeper per generation can create. The next generation may start when that
 * keeper has exited.
 */
export const claimName = (generation: number): string => `keeper.${generation}.claim`;

/** Undefined when `name` is not the name of a claim. */
export function generationOf(name: string): number | undefined {
  const match = /^keeper\.(\d+)\.claim$/.exec(name);
  return match === null ? undefined : Number(match[1]);
}
