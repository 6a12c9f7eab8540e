// One peer's Transport in the mesh network: links kept or made on demand, ordered lanes, datagrams.

import {
  DATAGRAM_LIMIT_BYTES,
  type Lane,
  type LinkReport,
  type PeerId,
  type Transport,
  type TransportHandlers,
} from '../../../mesh/index.ts';
import { assert, failed, SkeinError } from '../../../runtime/index.ts';
import type { Timer } from '../../../runtime/index.ts';
import { kindOf } from './frame-kinds.ts';
import type { NetworkCore, Station, Wire } from './stations.ts';
import type { SimulatedPeer } from '../../runtime/simulator/simulated-peer.ts';

const lanes: readonly Lane[] = ['control', 'log', 'bulk'];

/** A dial that fails is tried again after this, doubling up to the longest. */
const REDIAL_FIRST_MS = 100;
const REDIAL_LONGEST_MS = 15_000;

/** A handshake takes so many one-way trips, and fails when the other side does not end it in time. */
const HANDSHAKE_TRIPS = 5;
const HANDSHAKE_LIMIT_MS = 5_000;

/** A link that nobody asked to keep ends after so long without a frame. */
const UNUSED_MS = 60_000;

/** Frames that may wait for a link being made or for a path that is cut, and how long for the former. */
const WAITING_LIMIT = 256;
const WAITING_MS = 5_000;

/** Datagrams that a machine keeps for a process that does not read. */
const UNREAD_LIMIT = 512;

interface Desired {
  addresses: readonly string[];
  /** Whether the link is kept permanently. Otherwise it is dialled on demand. */
  isKept: boolean;
  waiting: { readonly lane: number; readonly frame: Uint8Array; readonly untilMs: number }[];
  usedMs: number;
  backoffMs: number;
  timer: Timer | undefined;
}

export function createStation(
  core: NetworkCore,
  index: number,
  peer: PeerId,
  addresses: readonly string[],
  host: SimulatedPeer,
): Station {
  const requests = new Map<PeerId, Desired>();
  const wires = new Map<PeerId, Wire>();
  let unread = 0;

  const nowMs = core.simulation.nowMs;

  const dial = (to: PeerId, desired: Desired, delayMs: number): void => {
    desired.timer?.cancel();
    desired.timer = host.schedule(delayMs, () => {
      if (requests.get(to) !== desired || wires.has(to)) return;
      const target = core.find(to);
      const isThere =
        target?.handlers !== undefined &&
        core.canMeet(station, target) &&
        desired.addresses.some((address) => target.transport.addresses().includes(address));
      if (!isThere) return dialAgain(to, desired);
      const untilMs = nowMs() + HANDSHAKE_LIMIT_MS;
      desired.timer = host.schedule(HANDSHAKE_LIMIT_MS, () => {
        if (!wires.has(to)) dialAgain(to, desired);
      });
      // A frozen peer's machine accepts; its process answers when it runs again.
      target.host.schedule(0, () => {
        const isWanted = requests.get(to) === desired && !wires.has(to) && nowMs() < untilMs;
        if (!isWanted || host.status() === 'crashed' || target.handlers === undefined) return;
        desired.backoffMs = REDIAL_FIRST_MS;
        core.linkUp(station, target);
      });
    });
  };

  const dialAgain = (to: PeerId, desired: Desired): void => {
    desired.waiting = desired.waiting.filter(({ untilMs }) => untilMs > nowMs());
    if (!desired.isKept && desired.waiting.length === 0) {
      desired.timer = undefined;
      return;
    }
    const backoffMs = desired.backoffMs * (0.5 + host.random.float());
    desired.backoffMs = Math.min(REDIAL_LONGEST_MS, desired.backoffMs * 2);
    dial(to, desired, backoffMs);
  };

  const handshakeMs = (to: PeerId): number => {
    const target = core.find(to);
    return target === undefined
      ? REDIAL_FIRST_MS
      : HANDSHAKE_TRIPS * core.paths.latencyMs(index, target.index);
  };

  const want = (to: PeerId, known: readonly string[], isKept: boolean): void => {
    if (to === peer) return;
    let desired = requests.get(to);
    const wasKept = desired?.isKept === true;
    if (desired === undefined) {
      desired = {
        addresses: known,
        isKept,
        waiting: [],
        usedMs: nowMs(),
        backoffMs: REDIAL_FIRST_MS,
        timer: undefined,
      };
      requests.set(to, desired);
    }
    desired.addresses = known;
    desired.isKept = isKept;
    if (isKept && desired.timer === undefined && !wires.has(to)) dial(to, desired, handshakeMs(to));
    if (wasKept && !isKept) endUnused(to, desired);
  };

  const endUnused = (to: PeerId, desired: Desired): void => {
    host.schedule(UNUSED_MS, () => {
      const wire = wires.get(to);
      if (requests.get(to) !== desired || desired.isKept || wire === undefined) return;
      if (nowMs() - desired.usedMs >= UNUSED_MS) core.linkDown(station, wire.to);
      else endUnused(to, desired);
    });
  };

  const carry = (wire: Wire, lane: number, frame: Uint8Array): boolean => {
    const isOpen = core.paths.isOpen(index, wire.to.index);
    if (!isOpen || wire.stuck.length > 0) {
      if (wire.stuck.length >= WAITING_LIMIT) return false;
      wire.stuck.push({ lane, frame });
      return true;
    }
    transmit(station, wire, lane, frame, core);
    return true;
  };

  const onUp = (to: PeerId, desired: Desired): void => {
    desired.timer?.cancel();
    desired.timer = undefined;
    const { waiting } = desired;
    desired.waiting = [];
    desired.usedMs = nowMs();
    const wire = wires.get(to);
    if (wire !== undefined) for (const { lane, frame } of waiting) carry(wire, lane, frame);
    if (!desired.isKept) endUnused(to, desired);
  };

  const reportOf = (to: PeerId): LinkReport => {
    const wire = wires.get(to);
    return {
      peer: to,
      path: wire === undefined ? 'none' : 'direct',
      sinceMs: 0,
      hasDatagrams: wire !== undefined && passesDatagrams(core, index, wire.to.index),
      reason: wire === undefined ? 'no answer' : undefined,
    };
  };

  const forget = (): void => {
    station.handlers = undefined;
    for (const desired of requests.values()) desired.timer?.cancel();
    requests.clear();
  };

  const transport: Transport = {
    self: peer,
    start: (given: TransportHandlers) => {
      station.handlers = given;
      return Promise.resolve();
    },
    stop: () => {
      forget();
      for (const { to } of wires.values()) core.linkDown(station, to);
      return Promise.resolve();
    },
    addresses: () => addresses,
    connect: (to, known) => want(to, known, true),
    reach: (to, known) => want(to, known, false),
    disconnect: (to) => {
      requests.get(to)?.timer?.cancel();
      requests.delete(to);
      const wire = wires.get(to);
      if (wire !== undefined) core.linkDown(station, wire.to);
    },
    isLinked: (to) => wires.has(to),
    send: (to, lane, frame) => {
      const at = lanes.indexOf(lane);
      const desired = requests.get(to);
      if (desired !== undefined) desired.usedMs = nowMs();
      const wire = wires.get(to);
      if (wire !== undefined) return carry(wire, at, frame);
      if (desired === undefined || desired.isKept || desired.waiting.length >= WAITING_LIMIT)
        return false;
      desired.waiting.push({ lane: at, frame, untilMs: nowMs() + WAITING_MS });
      if (desired.timer === undefined) dial(to, desired, handshakeMs(to));
      return true;
    },
    sendDatagram: (to, bytes) => {
      assert(bytes.length <= DATAGRAM_LIMIT_BYTES, 'a datagram is too large');
      const wire = wires.get(to);
      if (wire === undefined || !passesDatagrams(core, index, wire.to.index)) return false;
      core.count(kindOf(bytes), bytes.length);
      cast(station, wire.to, bytes, core);
      return true;
    },
    publish: (topic, data) => core.publish(station, topic, data),
    open: () =>
      Promise.resolve(failed(new SkeinError('unsupported', 'no byte streams in a mesh network'))),
    links: () => [...requests.keys()].sort().map(reportOf),
  };

  const station: Station = {
    index,
    peer,
    host,
    transport,
    handlers: undefined,
    wires,
    hintPeers: new Set(),
    seenHints: new Set(),
    linkChanged: (to, up, delayMs) => {
      host.schedule(delayMs, () => {
        station.handlers?.link(to, up ? 'up' : 'lost');
        const desired = requests.get(to);
        if (desired === undefined) return;
        if (up) onUp(to, desired);
        else if (desired.isKept) dial(to, desired, REDIAL_FIRST_MS * host.random.float());
      });
    },
    takeDatagram: (from, bytes, delayMs) => {
      if (host.status() === 'frozen' && ++unread > UNREAD_LIMIT) return;
      host.schedule(delayMs, () => {
        unread = 0;
        station.handlers?.datagram(from, bytes);
      });
    },
    die: forget,
  };
  return station;
}

/** Sends a frame on its way; on a lane none overtakes another. */
export function transmit(
  from: Station,
  wire: Wire,
  lane: number,
  frame: Uint8Array,
  core: NetworkCore,
): void {
  core.count(kindOf(frame), frame.length);
  const { to, lastArrivalMs } = wire;
  const nowMs = core.simulation.nowMs();
  const dueMs = Math.max(
    nowMs + core.paths.linkLatencyMs(from.index, to.index),
    lastArrivalMs[lane]!,
  );
  lastArrivalMs[lane] = dueMs;
  to.host.schedule(dueMs - nowMs, () => {
    if (wire.isUp) to.handlers?.frame(from.peer, lanes[lane]!, frame);
  });
}

function cast(from: Station, to: Station, bytes: Uint8Array, core: NetworkCore): void {
  const { loss, duplication } = core.paths.of(from.index, to.index);
  const isLost = loss > 0 && core.dice() < loss;
  if (isLost || !core.paths.isOpen(from.index, to.index)) return;
  to.takeDatagram(from.peer, bytes, core.paths.latencyMs(from.index, to.index));
  if (duplication > 0 && core.dice() < duplication) {
    to.takeDatagram(from.peer, bytes, core.paths.latencyMs(from.index, to.index));
  }
}

function passesDatagrams(core: NetworkCore, one: number, other: number): boolean {
  return core.paths.of(one, other).hasDatagrams && core.paths.of(other, one).hasDatagrams;
}
