// The SWIM failure detector: probes peers directly, then indirectly, and reports failed probes. It never declares a
// peer dead.
//
//   tick / lost link           half the timeout         the timeout             no answer at all
//  ----------------> datagram ----------------> frame --------------> indirect ------------------> failed
//                       |                         |  or no way there     |   or all others say no
//                       +----------- ack ---------+--------- ack --------+-- ack --> (forgotten)
//
// Pure: time is passed in, and effects are returned as data. An unhealthy peer waits longer for answers (Lifeguard).

import type { Random } from '../../runtime/index.ts';
import type { MeshTiming } from '../timing.ts';
import type { PeerId } from '../transport.ts';

/**
 * The worst value of this peer's local health score (Lifeguard). Timeouts are multiplied by at most this value plus
 * one.
 */
const HEALTH_WORST = 8;

/** The most concurrent probes, including indirect probes for other peers; further probes are not started. */
const PENDING_LIMIT = 4096;

/** If two peers suspect this peer within this time, this peer considers itself slow. */
const DOUBT_MEMORY_MS = 10_000;

/** The fraction of the time between a probe's timeout and its deadline for which an indirect probe waits for an ack. */
const RELAY_SHARE = 0.7;

/**
 * Multiplies the probe timeout for a peer that is starting. Such a peer loads its program and opens all its links at
 * once, so it stalls repeatedly, and each false suspicion is gossiped to all peers. A lost link to the peer counts as
 * usual.
 */
const STARTING_TIMEOUT_FACTOR = 10;

export type DetectorEffect =
  | {
      readonly type: 'ping';
      readonly to: PeerId;
      readonly seq: number;
      /** `datagram` falls back to a frame where datagrams do not pass; `both` saves time. */
      readonly way: 'datagram' | 'frame' | 'both';
    }
  | {
      readonly type: 'ping-request';
      readonly to: PeerId;
      readonly target: PeerId;
      readonly seq: number;
    }
  | { readonly type: 'ack'; readonly to: PeerId; readonly seq: number }
  | { readonly type: 'nack'; readonly to: PeerId; readonly seq: number }
  /** No direct or indirect probe reached the peer, so the peer should become a suspect. */
  | { readonly type: 'failed'; readonly peer: PeerId };

export interface FailureDetector {
  /** Starts the next round, which probes one of `subjects`, each in its turn. */
  readonly round: (subjects: readonly PeerId[], nowMs: number) => readonly DetectorEffect[];
  /**
   * Probes the given peer now, because its link was lost or another peer suspects it. `timeoutFactor` scales the
   * timeout when a link has to be opened first; default 1.
   */
  readonly probe: (
    peer: PeerId,
    nowMs: number,
    timeoutFactor?: number,
  ) => readonly DetectorEffect[];
  /** Call this when a ping was already sent as a frame, because datagrams do not pass. */
  readonly fellBack: (seq: number) => void;
  /** Call this when a ping could not even be sent. */
  readonly unreachable: (seq: number, nowMs: number) => readonly DetectorEffect[];
  readonly ack: (seq: number, from: PeerId) => readonly DetectorEffect[];
  /** Call this when an indirect probe could not reach the target either. */
  readonly nack: (seq: number, from: PeerId) => readonly DetectorEffect[];
  /** Probes `target` on behalf of `origin` (an indirect probe). */
  readonly relay: (
    origin: PeerId,
    seq: number,
    target: PeerId,
    nowMs: number,
  ) => readonly DetectorEffect[];
  /** Handles the timeouts that are due. */
  readonly wake: (nowMs: number) => readonly DetectorEffect[];
  readonly nextWakeMs: () => number | undefined;
  /** Call this after a pause of this process: all probes are dropped, since their silence proves nothing. */
  readonly stalled: () => void;
  /**
   * Call this when `by` wrongly suspected this peer. A single suspicion may be the fault of `by`; a second suspicion
   * soon after means that this peer is slow.
   */
  readonly doubted: (by: PeerId, nowMs: number) => void;
  /** Call this when this peer has no link at all. */
  readonly stranded: () => void;
  /** This peer's local health score: 0 means healthy, and higher values lengthen the timeouts. */
  readonly health: () => number;
}

interface Probe {
  readonly seq: number;
  readonly target: PeerId;
  readonly timeoutMs: number;
  readonly deadlineAtMs: number;
  helpers: readonly PeerId[];
  /** The peers that were asked for an indirect probe and have not reported a failure. */
  readonly asked: Set<PeerId>;
  stage: 'datagram' | 'frame' | 'indirect';
  dueMs: number;
}

interface Relay {
  readonly origin: PeerId;
  readonly originSeq: number;
  readonly target: PeerId;
  readonly dueMs: number;
}

/** The information that the failure detector needs about this peer and the other members. */
export interface DetectorContext {
  /** Candidates for an indirect probe: linked peers that may reach `target`, the most likely first. */
  readonly helpersFor: (target: PeerId) => readonly PeerId[];
  /** How overloaded this process is; a lower bound for the local health score. */
  readonly lag: () => number;
  readonly isStarting: (peer: PeerId) => boolean;
}

export function createFailureDetector(
  timing: MeshTiming,
  random: Random,
  { helpersFor, lag, isStarting }: DetectorContext,
): FailureDetector {
  const probes = new Map<number, Probe>();
  const targets = new Set<PeerId>();
  const relays = new Map<number, Relay>();
  let nextSeq = 1;
  let order: PeerId[] = [];
  let health = 0;
  let doubter: { readonly by: PeerId; readonly atMs: number } | undefined;

  const healthNow = (): number => Math.max(health, lag());
  const scaled = (ms: number): number => ms * (1 + healthNow());
  const worsen = (): void => {
    health = Math.min(HEALTH_WORST, health + 1);
  };

  const start = (target: PeerId, nowMs: number, least = 1): readonly DetectorEffect[] => {
    if (probes.size >= PENDING_LIMIT || targets.has(target)) return [];
    const timeoutFactor = Math.max(least, isStarting(target) ? STARTING_TIMEOUT_FACTOR : 1);
    const seq = nextSeq++;
    const timeoutMs = nowMs + scaled(timing.probeTimeoutMs) * timeoutFactor;
    targets.add(target);
    probes.set(seq, {
      seq,
      target,
      timeoutMs,
      deadlineAtMs: nowMs + scaled(timing.probeDeadlineMs) * timeoutFactor,
      helpers: [],
      asked: new Set(),
      stage: 'datagram',
      dueMs: (nowMs + timeoutMs) / 2,
    });
    return [{ type: 'ping', to: target, seq, way: 'datagram' }];
  };

  const end = (probe: Probe): void => {
    probes.delete(probe.seq);
    targets.delete(probe.target);
  };

  const fail = (probe: Probe): readonly DetectorEffect[] => {
    end(probe);
    return [{ type: 'failed', peer: probe.target }];
  };

  const askOthers = (probe: Probe): readonly DetectorEffect[] => {
    const { target, seq } = probe;
    probe.helpers = helpersFor(target).slice(0, timing.indirectProbes);
    if (probe.helpers.length === 0) return fail(probe);
    probe.stage = 'indirect';
    probe.dueMs = probe.deadlineAtMs;
    for (const helper of probe.helpers) probe.asked.add(helper);
    return probe.helpers.map((to) => ({ type: 'ping-request', to, target, seq }));
  };

  const moveOn = (probe: Probe): readonly DetectorEffect[] => {
    switch (probe.stage) {
      case 'datagram':
        probe.stage = 'frame';
        probe.dueMs = probe.timeoutMs;
        return [{ type: 'ping', to: probe.target, seq: probe.seq, way: 'frame' }];
      case 'frame':
        return askOthers(probe);
      case 'indirect':
        // If not even the peers asked for indirect probes reply, this peer itself is probably cut off or slow.
        if (probe.asked.size === probe.helpers.length) worsen();
        return fail(probe);
    }
  };

  const refuse = (relay: Relay): DetectorEffect => ({
    type: 'nack',
    to: relay.origin,
    seq: relay.originSeq,
  });

  return {
    round: (subjects, nowMs) => {
      const present = new Set(subjects);
      order = order.filter((peer) => present.delete(peer));
      // New members are inserted at random, so that observers do not probe in step.
      for (const peer of present) order.splice(random.integer(order.length + 1), 0, peer);
      const target = order.shift();
      if (target === undefined) return [];
      order.push(target);
      return start(target, nowMs);
    },
    probe: start,
    fellBack: (seq) => {
      const probe = probes.get(seq);
      if (probe?.stage !== 'datagram') return;
      probe.stage = 'frame';
      probe.dueMs = probe.timeoutMs;
    },
    unreachable: (seq) => {
      const relay = relays.get(seq);
      if (relay !== undefined) {
        relays.delete(seq);
        return [refuse(relay)];
      }
      const probe = probes.get(seq);
      return probe === undefined || probe.stage === 'indirect' ? [] : askOthers(probe);
    },
    ack: (seq, from) => {
      const relay = relays.get(seq);
      if (relay !== undefined && relay.target === from) {
        relays.delete(seq);
        return [{ type: 'ack', to: relay.origin, seq: relay.originSeq }];
      }
      const probe = probes.get(seq);
      if (probe === undefined) return [];
      if (probe.target !== from && !probe.asked.has(from)) return [];
      end(probe);
      health = Math.max(0, health - 1);
      return [];
    },
    nack: (seq, from) => {
      const probe = probes.get(seq);
      if (probe === undefined || !probe.asked.delete(from)) return [];
      // Once all indirect probes have failed, waiting longer would show nothing new.
      return probe.asked.size === 0 ? fail(probe) : [];
    },
    relay: (origin, seq, target, nowMs) => {
      if (relays.size >= PENDING_LIMIT) return [];
      const relaySeq = nextSeq++;
      // Shorter than the requesting peer's wait, so that a failure is reported back before that peer's deadline.
      const dueMs = nowMs + (timing.probeDeadlineMs - timing.probeTimeoutMs) * RELAY_SHARE;
      relays.set(relaySeq, { origin, originSeq: seq, target, dueMs });
      return [{ type: 'ping', to: target, seq: relaySeq, way: 'both' }];
    },
    wake: (nowMs) => {
      const effects: DetectorEffect[] = [];
      for (const [seq, relay] of relays) {
        if (relay.dueMs > nowMs) continue;
        relays.delete(seq);
        effects.push(refuse(relay));
      }
      for (const probe of probes.values()) {
        if (probe.dueMs <= nowMs) effects.push(...moveOn(probe));
      }
      return effects;
    },
    nextWakeMs: () => {
      let next: number | undefined;
      for (const pending of [probes, relays]) {
        for (const { dueMs } of pending.values()) {
          if (next === undefined || dueMs < next) next = dueMs;
        }
      }
      return next;
    },
    stalled: () => {
      probes.clear();
      targets.clear();
      relays.clear();
      worsen();
    },
    doubted: (by, nowMs) => {
      const isSecond =
        doubter !== undefined && doubter.by !== by && nowMs - doubter.atMs <= DOUBT_MEMORY_MS;
      doubter = { by, atMs: nowMs };
      if (isSecond) worsen();
    },
    stranded: worsen,
    health: healthNow,
  };
}
