// Gives busy lanes a dedicated connection. The side that dialled the link dials it, and retries with exponential
// back-off. Pure.

import type { Clock, Logger } from '../../runtime/index.ts';
import type { PeerId } from '../transport.ts';
import { expressIdText } from './dedicated-keys.ts';
import type { ExpressKeys } from './dedicated-keys.ts';
import type { ExpressLane, Ticket } from './dedicated-lane.ts';

/** The timeout for opening a connection. */
const DIAL_LIMIT_MS = 5_000;

/** The pause after the first attempt, doubled after each, whether it succeeded or not. */
const PAUSE_FIRST_MS = 5_000;
const PAUSE_LONGEST_MS = 15 * 60_000;

/** Where the other side of a link listens. */
export interface ExpressAddress {
  readonly host: string;
  readonly port: number;
}

export interface ExpressTerms {
  readonly peer: PeerId;
  readonly keys: ExpressKeys;
  /** Undefined on the side that was dialled. */
  readonly at: ExpressAddress | undefined;
}

/** Opens sockets and puts lanes on them. */
interface ExpressDialler<S> {
  /** Rejects if the connection fails, or the signal aborts. */
  readonly dial: (at: ExpressAddress, keys: ExpressKeys, signal: AbortSignal) => Promise<S>;
  readonly putOn: (socket: S, ticket: Ticket) => void;
}

export interface ExpressLinks<S> {
  /** Manages the Raft log's lane of a new link, until the result's `close`. */
  readonly attend: (terms: ExpressTerms, lane: ExpressLane) => Attended;
  /** The link with this id, for a connection that the other side makes. */
  readonly find: (id: Uint8Array) => Expected<S> | undefined;
}

export interface Attended {
  readonly lane: ExpressLane;
  /** Call this once a second. */
  readonly care: () => void;
  readonly close: () => void;
}

interface Expected<S> {
  readonly key: Uint8Array;
  /** Call this when the other side has proved the key over this socket. */
  readonly connected: (socket: S) => void;
}

interface ExpressLinksOptions<S> extends ExpressDialler<S> {
  readonly clock: Clock;
  readonly log: Logger;
}

export function createExpressLinks<S>(options: ExpressLinksOptions<S>): ExpressLinks<S> {
  const { clock, log, dial, putOn } = options;
  const links = new Map<string, Expected<S>>();

  /** Dials when that is due. */
  const createDialling = ({ peer, keys }: ExpressTerms, at: ExpressAddress, lane: ExpressLane) => {
    let dialling: AbortController | undefined;
    let pauseMs = PAUSE_FIRST_MS;
    let notBeforeMs = 0;
    const connect = async (): Promise<void> => {
      const own = new AbortController();
      const timer = clock.setTimer(DIAL_LIMIT_MS, () => own.abort());
      dialling = own;
      const ticket = lane.ticket();
      try {
        putOn(await dial(at, keys, own.signal), ticket);
      } catch (error) {
        log.debug('no connection for the lane of the log', { peer, why: String(error) });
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
      const id = expressIdText(terms.keys.id);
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
    find: (id) => links.get(expressIdText(id)),
  };
}
