// One peer's Transport in a simulation: links with redial, ordered lanes, hints and byte streams.

import type { Duplex } from 'node:stream';
import { assert, type Timer } from '../../runtime/index.ts';
import { DATAGRAM_LIMIT_BYTES } from '../../mesh/index.ts';
import type { Lane, LinkReport, PeerId, TransportHandlers } from '../../mesh/index.ts';
import type { NetworkCore, SimulatedTransport } from './network-core.ts';
import { openSimulatedStream } from './simulated-stream.ts';
import type { SimulatedPeer } from '../runtime/simulator/simulated-peer.ts';

/** A dial that fails is tried again after this, doubling up to the longest. */
const REDIAL_FIRST_MS = 100;
const REDIAL_LONGEST_MS = 5_000;

/** A handshake takes so many one-way trips. */
const HANDSHAKE_TRIPS = 5;

/** A link that nobody asked to keep ends after so long without a frame. */
const UNUSED_MS = 60_000;

/** Frames that may wait for a link being made, and for how long. */
const WAITING_LIMIT = 256;
const WAITING_MS = 5_000;

interface Desired {
  addresses: readonly string[];
  /** Whether the link is kept permanently. Otherwise it is dialled on demand. */
  isKept: boolean;
  /** Frames that wait for the link, each with a deadline. */
  waiting: { readonly lane: Lane; readonly frame: Uint8Array; readonly untilMs: number }[];
  usedMs: number;
  backoffMs: number;
  timer: Timer | undefined;
}

export function createSimulatedTransport(
  core: NetworkCore,
  self: PeerId,
  host: SimulatedPeer,
): SimulatedTransport {
  const requests = new Map<PeerId, Desired>();
  const streams = new Map<PeerId, Set<Duplex>>();
  let own: readonly string[] = [`${self}.test:7460`];
  /** When the last frame of a sender's lane arrives: the next one arrives no sooner. */
  const lastArrival = new Map<string, number>();
  let handlers: TransportHandlers | undefined;

  const dial = (peer: PeerId, desired: Desired, delayMs: number): void => {
    desired.timer?.cancel();
    desired.timer = host.schedule(delayMs, () => {
      if (requests.get(peer) !== desired || core.isLinked(self, peer)) return;
      const target = core.find(peer);
      const isThere =
        target?.isListening() === true &&
        core.canMeet(self, peer) &&
        desired.addresses.some((address) => target.addresses().includes(address));
      if (isThere) {
        desired.backoffMs = REDIAL_FIRST_MS;
        core.linkUp(self, peer);
        return;
      }
      const nowMs = core.simulation.nowMs();
      desired.waiting = desired.waiting.filter(({ untilMs }) => untilMs > nowMs);
      if (!desired.isKept && desired.waiting.length === 0) {
        desired.timer = undefined;
        return;
      }
      const jitter = 0.5 + host.random.float();
      dial(peer, desired, desired.backoffMs * jitter);
      desired.backoffMs = Math.min(REDIAL_LONGEST_MS, desired.backoffMs * 2);
    });
  };

  const isDialling = (desired: Desired): boolean => desired.timer !== undefined;

  const firstTripsMs = (peer: PeerId): number => HANDSHAKE_TRIPS * core.latency(self, peer);

  const want = (peer: PeerId, addresses: readonly string[], isKept: boolean): void => {
    if (peer === self) return;
    const known = requests.get(peer);
    const desired = known ?? {
      addresses,
      isKept,
      waiting: [],
      usedMs: core.simulation.nowMs(),
      backoffMs: REDIAL_FIRST_MS,
      timer: undefined,
    };
    desired.addresses = addresses;
    desired.isKept = isKept;
    requests.set(peer, desired);
    if (isKept && !isDialling(desired) && !core.isLinked(self, peer))
      dial(peer, desired, firstTripsMs(peer));
    if (!isKept && known?.isKept === true) endUnused(peer, desired);
  };

  /** Either side may close a link that it did not ask to keep. The other side redials if it needs the link. */
  const endUnused = (peer: PeerId, desired: Desired): void => {
    host.schedule(UNUSED_MS, () => {
      if (requests.get(peer) !== desired || desired.isKept || !core.isLinked(self, peer)) return;
      if (core.simulation.nowMs() - desired.usedMs >= UNUSED_MS) core.linkDown(self, peer);
      else endUnused(peer, desired);
    });
  };

  const carry = (to: PeerId, lane: Lane, frame: Uint8Array): void => {
    core.counters.frames += 1;
    core.counters.bytes += frame.length;
    const delays = core.fate(self, to);
    if (delays.length === 0) core.counters.dropped += 1;
    for (const delayMs of delays) core.find(to)?.deliver(self, lane, frame, delayMs);
  };

  const queue = (to: PeerId, desired: Desired, lane: Lane, frame: Uint8Array): boolean => {
    if (desired.waiting.length >= WAITING_LIMIT) return false;
    desired.waiting.push({ lane, frame, untilMs: core.simulation.nowMs() + WAITING_MS });
    if (!isDialling(desired)) dial(to, desired, firstTripsMs(to));
    return true;
  };

  const onUp = (peer: PeerId, desired: Desired): void => {
    desired.timer?.cancel();
    desired.timer = undefined;
    const { waiting } = desired;
    desired.waiting = [];
    for (const { lane, frame } of waiting) carry(peer, lane, frame);
    if (!desired.isKept) endUnused(peer, desired);
  };

  const reportOf = (peer: PeerId): LinkReport => {
    const isUp = core.isLinked(self, peer);
    return {
      peer,
      path: isUp ? 'direct' : 'none',
      sinceMs: 0,
      hasDatagrams: isUp && core.passesDatagrams(self, peer),
      reason: isUp ? undefined : 'no answer',
    };
  };

  const arrival = (key: string, delayMs: number): number => {
    const nowMs = core.simulation.nowMs();
    const dueMs = Math.max(nowMs + delayMs, lastArrival.get(key) ?? 0);
    lastArrival.set(key, dueMs);
    return dueMs - nowMs;
  };

  const forgetLinks = (): void => {
    for (const other of core.all()) core.linkDown(self, other.self);
  };

  const transport: SimulatedTransport = {
    self,
    host,
    start: (given) => {
      handlers = given;
      return Promise.resolve();
    },
    stop: () => {
      handlers = undefined;
      for (const desired of requests.values()) desired.timer?.cancel();
      requests.clear();
      forgetLinks();
      return Promise.resolve();
    },
    addresses: () => own,
    connect: (peer, addresses) => want(peer, addresses, true),
    reach: (peer, addresses) => want(peer, addresses, false),
    disconnect: (peer) => {
      requests.get(peer)?.timer?.cancel();
      requests.delete(peer);
      core.linkDown(self, peer);
    },
    isLinked: (peer) => core.isLinked(self, peer),
    send: (to, lane, frame) => {
      const desired = requests.get(to);
      if (desired !== undefined) desired.usedMs = core.simulation.nowMs();
      if (!core.isLinked(self, to))
        return desired !== undefined && !desired.isKept && queue(to, desired, lane, frame);
      carry(to, lane, frame);
      return true;
    },
    sendDatagram: (to, bytes) => {
      assert(bytes.length <= DATAGRAM_LIMIT_BYTES, 'a datagram is too large');
      if (!core.isLinked(self, to) || !core.passesDatagrams(self, to)) return false;
      core.counters.frames += 1;
      core.counters.bytes += bytes.length;
      for (const delayMs of core.fate(self, to))
        core.find(to)?.deliverDatagram(self, bytes, delayMs);
      return true;
    },
    publish: (topic, data) => {
      core.counters.published += 1;
      for (const other of core.all()) {
        if (other.self === self || !core.canMeet(self, other.self)) continue;
        for (const delayMs of core.fate(self, other.self)) {
          // Two or three hops of a gossip mesh.
          other.deliverHint(self, topic, data, 3 * delayMs);
        }
      }
    },
    open: (to, protocol, header) => openSimulatedStream(core, transport, to, protocol, header),
    links: () => [...requests.keys()].sort().map(reportOf),
    linkChanged: (peer, up, delayMs) => {
      if (!up) {
        for (const stream of streams.get(peer) ?? []) stream.destroy(new Error('link lost'));
        streams.delete(peer);
      }
      host.schedule(delayMs, () => {
        handlers?.link(peer, up ? 'up' : 'lost');
        const desired = requests.get(peer);
        if (desired === undefined) return;
        if (up) onUp(peer, desired);
        else if (desired.isKept) dial(peer, desired, REDIAL_FIRST_MS * host.random.float());
      });
    },
    deliver: (from, lane, frame, delayMs) => {
      const dueMs = arrival(`${from} ${lane}`, delayMs);
      host.schedule(dueMs, () => handlers?.frame(from, lane, frame));
    },
    deliverDatagram: (from, bytes, delayMs) => {
      host.schedule(delayMs, () => handlers?.datagram(from, bytes));
    },
    deliverHint: (from, topic, data, delayMs) => {
      host.schedule(delayMs, () => handlers?.published(from, topic, data));
    },
    accept: (from, protocol, header, stream) => {
      host.schedule(0, () => handlers?.stream(from, protocol, header, stream));
    },
    ownStream: (peer, stream) => {
      const owned = streams.get(peer) ?? new Set();
      streams.set(peer, owned);
      owned.add(stream);
      stream.once('close', () => owned.delete(stream));
      stream.on('error', () => undefined);
    },
    moveTo: (addresses) => {
      own = addresses;
    },
    isListening: () => handlers !== undefined,
    die: () => {
      handlers = undefined;
      for (const desired of requests.values()) desired.timer?.cancel();
      requests.clear();
      for (const owned of streams.values()) {
        for (const stream of owned) stream.destroy(new Error('peer lost'));
      }
    },
  };
  return transport;
}
