// The wire format of an encrypted datagram, and the checks on arrival. Pure but for the cipher.
//
//   version (1) | session id (8) | counter (4) | ciphertext | tag (16)
//   \______ authenticated, not encrypted ____/
//
// The session id belongs to the receiver and is derived from the link's secrets. It finds the keys without trying any,
// and a datagram with an unknown id is dropped before anything is decrypted. The counter is the nonce and gives the
// order.

import { bufferOf } from '../../runtime/index.ts';
import { DATAGRAM_LIMIT_BYTES } from '../transport.ts';
import { SESSION_ID_BYTES, TAG_BYTES, decrypt, encrypt } from './datagram-cipher.ts';
import type { DirectionKeys } from './datagram-cipher.ts';
import { createReplayWindow } from './replay-window.ts';

const VERSION = 1;
const COUNTER_AT = 1 + SESSION_ID_BYTES;
const HEADER_BYTES = COUNTER_AT + 4;

/** The size of the encrypted preamble that a session adds before the caller's bytes: see datagram-session.ts. */
export const PREAMBLE_BYTES = 5;

/** The bytes that the wire format adds to the plain bytes. */
const SEAL_BYTES = HEADER_BYTES + TAG_BYTES;

/** The largest datagram on the wire; longer datagrams are dropped. */
export const WIRE_LIMIT_BYTES = DATAGRAM_LIMIT_BYTES + PREAMBLE_BYTES + SEAL_BYTES;

/**
 * The most datagrams in one direction of a link: the AES-GCM limit for one key (RFC 9001, 6.6). That is 4 years at 2 a
 * second.
 */
export const COUNTER_LIMIT = 2 ** 28;

export interface Sealer {
  /** Undefined once COUNTER_LIMIT is reached. */
  readonly seal: (plain: Uint8Array) => Uint8Array | undefined;
  /** The counter of the last sealed datagram; 0 when there is none. */
  readonly counter: () => number;
}

export function createSealer(keys: DirectionKeys, counterLimit = COUNTER_LIMIT): Sealer {
  let counter = 0;
  return {
    seal: (plain) => {
      if (counter >= counterLimit) return undefined;
      counter += 1;
      const header = Buffer.alloc(HEADER_BYTES);
      header[0] = VERSION;
      header.set(keys.sessionId, 1);
      header.writeUInt32BE(counter, COUNTER_AT);
      return Buffer.concat([header, encrypt(keys, counter, header, plain)]);
    },
    counter: () => counter,
  };
}

export interface Opened {
  readonly plain: Uint8Array;
  readonly counter: number;
  /** No datagram with a higher counter came before. */
  readonly isNewest: boolean;
}

export interface Opener {
  /**
   * Decrypts a datagram. `replayed` (also for one that is too old) is detected before decryption; `forged` means that
   * it was modified or sealed with other keys.
   */
  readonly open: (datagram: Uint8Array) => Opened | 'replayed' | 'forged';
  /** The highest counter of a genuine datagram; 0 when there is none. */
  readonly highest: () => number;
}

/** Opens the datagrams whose `sessionIdOf` belongs to these keys. */
export function createOpener(keys: DirectionKeys): Opener {
  const window = createReplayWindow();
  return {
    open: (datagram) => {
      const bytes = bufferOf(datagram);
      const counter = bytes.readUInt32BE(COUNTER_AT);
      if (!window.isFresh(counter)) return 'replayed';
      const header = bytes.subarray(0, HEADER_BYTES);
      const plain = decrypt(keys, counter, header, bytes.subarray(HEADER_BYTES));
      if (plain === undefined) return 'forged';
      const isNewest = counter > window.highest();
      window.mark(counter);
      return { plain, counter, isNewest };
    },
    highest: window.highest,
  };
}

/** The session id as a map key. Undefined when version or size is wrong. */
export function sessionIdOf(datagram: Uint8Array): string | undefined {
  if (datagram.length < SEAL_BYTES || datagram.length > WIRE_LIMIT_BYTES) return undefined;
  if (datagram[0] !== VERSION) return undefined;
  return sessionIdText(datagram.subarray(1, COUNTER_AT));
}

export function sessionIdText(sessionId: Uint8Array): string {
  return bufferOf(sessionId).toString('latin1');
}
