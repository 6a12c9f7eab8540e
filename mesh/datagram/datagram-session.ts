// The encrypted datagrams of one link: its keys, the network path, and the other side's address.
//
//   plain bytes:  kind (1) | highest counter got from the other side (4) | the caller's bytes
//
// At first the other side's address is the link's. Later it is the source of the newest genuine datagram, since a NAT
// may have changed it or the peer may have moved. Only genuine datagrams are answered, each with one of the same size.

import type { HostPort } from '../links/host-port.ts';
import { assert, bufferOf, type Clock, type Random, type Timer } from '../../runtime/index.ts';
import { DATAGRAM_LIMIT_BYTES } from '../transport.ts';
import type { LinkKeys } from './datagram-cipher.ts';
import { createDatagramPath } from './datagram-path.ts';
import { PREAMBLE_BYTES, createOpener, createSealer } from './sealed-datagram.ts';

/** The caller's data, a probe, or the answer to a probe. */
type Kind = 'data' | 'probe' | 'answer';
const KINDS: readonly Kind[] = ['data', 'probe', 'answer'];
const SEEN_AT = 1;

const NOTHING = new Uint8Array(0);

export interface SessionTerms {
  readonly keys: LinkKeys;
  /** The other side's address. Undefined while unknown, in which case the other side has to send first. */
  readonly endpoint: HostPort | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly send: (bytes: Uint8Array, to: HostPort) => void;
  readonly received: (bytes: Uint8Array) => void;
}

export interface DatagramSession {
  readonly isOpen: () => boolean;
  /** Returns false unless datagrams are known to pass in both directions. */
  readonly send: (bytes: Uint8Array) => boolean;
  /** Handles a datagram with this session's id, and returns whether it was authentic. */
  readonly receive: (datagram: Uint8Array, from: HostPort) => 'genuine' | 'replayed' | 'forged';
  readonly close: () => void;
}

/** Starts probing for a working path at once, and continues until the session is closed. */
export function createDatagramSession(terms: SessionTerms): DatagramSession {
  const { keys, clock, random } = terms;
  const sealer = createSealer(keys.out);
  const opener = createOpener(keys.in);
  const path = createDatagramPath(random, clock.monotonicMs());
  let { endpoint } = terms;
  let timer: { readonly dueMs: number; readonly handle: Timer } | undefined;
  let isClosed = false;

  const transmit = (kind: Kind, bytes: Uint8Array): boolean => {
    if (endpoint === undefined) return false;
    const plain = Buffer.allocUnsafe(PREAMBLE_BYTES + bytes.length);
    plain[0] = KINDS.indexOf(kind);
    plain.writeUInt32BE(opener.highest(), SEEN_AT);
    plain.set(bytes, PREAMBLE_BYTES);
    const sealed = sealer.seal(plain);
    if (sealed === undefined) return false;
    if (kind !== 'answer') path.sent(sealer.counter(), clock.monotonicMs());
    terms.send(sealed, endpoint);
    return true;
  };

  /**
   * Sets the timer. It is also reset when it would fire too early, since needlessly waking an idle process costs more.
   */
  const time = (): void => {
    const dueMs = path.nextWakeMs();
    if (isClosed || endpoint === undefined || timer?.dueMs === dueMs) return;
    timer?.handle.cancel();
    timer = { dueMs, handle: clock.setTimer(Math.max(0, dueMs - clock.monotonicMs()), onTimer) };
  };

  const onTimer = (): void => {
    timer = undefined;
    if (path.wake(clock.monotonicMs())) transmit('probe', NOTHING);
    time();
  };

  time();
  return {
    isOpen: path.isOpen,
    send: (bytes) => {
      assert(bytes.length <= DATAGRAM_LIMIT_BYTES, `a datagram of ${bytes.length} bytes`);
      if (isClosed || !path.isOpen() || !transmit('data', bytes)) return false;
      time();
      return true;
    },
    receive: (datagram, from) => {
      const opened = opener.open(datagram);
      if (typeof opened === 'string') return opened;
      const { plain, isNewest } = opened;
      const kind = KINDS[plain[0]!];
      if (kind === undefined || plain.length < PREAMBLE_BYTES) return 'forged';
      const nowMs = clock.monotonicMs();
      if (isNewest && (from.host !== endpoint?.host || from.port !== endpoint.port)) {
        endpoint = from;
        path.moved(nowMs);
      }
      const view = bufferOf(plain);
      path.acknowledge(view.readUInt32BE(SEEN_AT), nowMs);
      if (kind === 'probe') transmit('answer', NOTHING);
      time();
      if (kind === 'data') terms.received(plain.subarray(PREAMBLE_BYTES));
      return 'genuine';
    },
    close: () => {
      isClosed = true;
      timer?.handle.cancel();
    },
  };
}
