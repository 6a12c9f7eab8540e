// Gives busy lanes a dedicated connection. The side that dialled the link dials it, and retries with exponential
// back-off. Pure.

import type { HostPort } from '../links/host-port.ts';
import type { Clock, Logger } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import { dedicatedIdText, type DedicatedKeys } from './dedicated-keys.ts';
import type { DedicatedLane, Ticket } from './dedicated-lane.ts';

/** The timeout for opening a connection. */
const DIAL_TIMEOUT_MS = 5_000;

/** The back-off after the first dial. It doubles after each dial, whether the dial succeeded or not. */
const PAUSE_FIRST_MS = 5_000;
const PAUSE_LONGEST_MS = 15 * 60_000;

export interface DedicatedTerms {
  readonly peer: PeerId;
  readonly keys: DedicatedKeys;
  /** The address to dial; undefined on the side that accepted the link. */
  readonly at: HostPort | undefined;
}

/** Opens sockets and attaches lanes to them. */
interface DedicatedDialler<S> {
  /** Rejects if the connection fails, or the signal aborts. */
  readonly dial: (at: HostPort, keys: DedicatedKeys, signal: AbortSignal) => Promise<S>;
  readonly putOn: (socket: S, ticket: Ticket) => void;
}

export interface DedicatedLinks<S> {
  /** Manages the Raft log's lane of a new link, until `close` is called on the result. */
  readonly attend: (terms: DedicatedTerms, lane: DedicatedLane) => ManagedLane;
  /** Finds the link with this id, for an incoming dedicated connection. */
  readonly find: (id: Uint8Array) => ExpectedConnection<S> | undefined;
}

export interface ManagedLane {
  readonly lane: DedicatedLane;
  /** Call this once a second. */
  readonly care: () => void;
  readonly close: () => void;
}

interface ExpectedConnection<S> {
  readonly key: Uint8Array;
  /** Call this when the other side has proved the key over this socket. */
  readonly connected: (socket: S) => void;
}

interface DedicatedLinksOptions<S> extends DedicatedDialler<S> {
  readonly clock: Clock;
  readonly log: Logger;
}

export function createDedicatedLinks<S>(options: DedicatedLinksOptions<S>): DedicatedLinks<S> {
  const { clock, log, dial, putOn } = options;
  const links = new Map<string, ExpectedConnection<S>>();

  /** Creates the dialler for one link's dedicated connection, with its back-off. */
  const createDialling = ({ peer, keys }: DedicatedTerms, at: HostPort, lane: DedicatedLane) => {
    let dialling: AbortController | undefined;
    let pauseMs = PAUSE_FIRST_MS;
    let notBeforeMs = 0;
    const connect = async (): Promise<void> => {
      const own = new AbortController();
      const timer = clock.setTimer(DIAL_TIMEOUT_MS, () => own.abort());
      dialling = own;
      const ticket = lane.ticket();
      try {
        putOn(await dial(at, keys, own.signal), ticket);
      } catch (error) {
        log.debug('failed to open a dedicated connection for the Raft lane', {
          peer,
          why: String(error),
        });
      } finally {
        timer.cancel();
        dialling = undefined;
        notBeforeMs = clock.monotonicMs() + pauseMs;
        pauseMs = Math.min(PAUSE_LONGEST_MS, pauseMs * 2);
      }
    };
    return {
      care: (): void => {
        const isDue = dialling === undefined && clock.monotonicMs() >= notBeforeMs;
        if (isDue && lane.wantsWire()) void connect();
      },
      close: (): void => dialling?.abort(),
    };
  };

  return {
    attend: (terms, lane) => {
      const id = dedicatedIdText(terms.keys.id);
      const dialling = terms.at && createDialling(terms, terms.at, lane);
      links.set(id, {
        key: terms.keys.key,
        connected: (socket) => putOn(socket, lane.ticket()),
      });
      return {
        lane,
        care: () => {
          lane.care();
          dialling?.care();
        },
        close: () => {
          links.delete(id);
          dialling?.close();
        },
      };
    },
    find: (id) => links.get(dedicatedIdText(id)),
  };
}
