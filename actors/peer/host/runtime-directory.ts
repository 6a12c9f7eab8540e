// The layout of a root peer's directory in /run, which is in memory and gone after a reboot. Pure.

export const RUNTIME_ROOT = '/run/skein';

/** The entries beside the directories of pods with secret volumes. Removing those of former pods must spare them. */
export const RUNTIME_ENTRIES = {
  /** The addresses that the CNI plugin host-local has given to pods. */
  addresses: 'addresses',
  /** The configuration, keys and sockets of the HTTP proxy. */
  ingress: 'ingress',
} as const;

export const runtimePath = (peer: string, entry: keyof typeof RUNTIME_ENTRIES): string =>
  `${RUNTIME_ROOT}/${peer}/${RUNTIME_ENTRIES[entry]}`;
