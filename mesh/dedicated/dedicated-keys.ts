// Derives the id and key of a link's dedicated connection, which carries the Raft log's lane. Pure but for the hash.

import { linkSecret, type Contribution } from '../datagram/datagram-cipher.ts';

const PURPOSE = 'skein-express/1';
const KEY_BYTES = 32;

/** Identifies the link at the start of a connection. It is sent unencrypted. */
export const DEDICATED_ID_BYTES = 16;

export interface DedicatedKeys {
  readonly id: Uint8Array;
  /** Only the two ends of the link have this key, so it authenticates them. */
  readonly key: Uint8Array;
}

/** Both sides derive the same keys from the secrets exchanged in the link's handshake. */
export function deriveDedicatedKeys(own: Contribution, other: Contribution): DedicatedKeys {
  const bytes = linkSecret(own, other, [PURPOSE], KEY_BYTES + DEDICATED_ID_BYTES);
  return { key: bytes.subarray(0, KEY_BYTES), id: bytes.subarray(KEY_BYTES) };
}

export const dedicatedIdText = (id: Uint8Array): string => Buffer.from(id).toString('hex');
