// The layout of a root peer's directory in /run, which is in memory and gone after a reboot. Pure.

export const RUNTIME_ROOT = '/run/skein';

/**
 * The entries of the runtime directory other than pods' directories of secret volumes. The cleanup of former pods must
 * not remove them.
 */
export const RUNTIME_ENTRIES = {
  /** The addresses that the CNI plugin host-local has given to pods. */
  addresses: 'addresses',
  /** The configuration, keys and sockets of the HTTP proxy. */
  ingress: 'ingress',
} as const;

export const runtimePath = (peer: string, entry: keyof typeof RUNTIME_ENTRIES): string =>
  `${RUNTIME_ROOT}/${peer}/${RUNTIME_ENTRIES[entry]}`;
