// What the ends of a link know of each other when one of them dials a connection for the log's lane. Pure but for the hash.

import { linkSecret } from '../datagram/datagram-cipher.ts';
import type { Contribution } from '../datagram/datagram-cipher.ts';

const PURPOSE = 'skein-express/1';
const KEY_BYTES = 32;

/** Names the link at the start of a connection. It is not secret then. */
export const EXPRESS_ID_BYTES = 16;

export interface ExpressKeys {
  readonly id: Uint8Array;
  /** Only the two ends of the link have it: who has it is one of them. */
  readonly key: Uint8Array;
}

/** Both sides derive the same keys from what they told each other in the link's handshake. */
export function deriveExpressKeys(own: Contribution, other: Contribution): ExpressKeys {
  const bytes = linkSecret(own, other, [PURPOSE], KEY_BYTES + EXPRESS_ID_BYTES);
  return { key: bytes.subarray(0, KEY_BYTES), id: bytes.subarray(KEY_BYTES) };
}

export const expressIdText = (id: Uint8Array): string => Buffer.from(id).toString('hex');
