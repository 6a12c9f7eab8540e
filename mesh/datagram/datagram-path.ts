// Tracks whether datagrams get through in both directions on a link, based only on confirmed delivery. Pure: time comes
// in, probes go out as data.
//
//              the other side saw one of ours
//   closed --------------------------------------> open
//     |  probes, ever more rarely                   |  a probe when nothing was proven for a while
//     ^                                             |
//     +---- what was sent, and probes, unproven ----+
//
// Every datagram names the highest counter that its sender has received, so each answer confirms both directions.

import type { Random } from '../../runtime/index.ts';

/** A probe is sent if a datagram, or an earlier probe, is not confirmed within this time. */
const CONFIRM_TIMEOUT_MS = 1_000;

/** The path closes after this many probes in a row without an answer. */
const FAILED_PROBES_LIMIT = 2;

/** An open path without traffic is probed this often, since NATs forget a mapping after 30 s. */
const KEEPALIVE_INTERVAL_MS = 20_000;

/**
 * A closed path is probed again after this delay, which doubles up to a maximum. It is also the minimum time between
 * probes.
 */
const RETRY_FIRST_MS = 250;
const RETRY_LONGEST_MS = 60_000;

export interface DatagramPath {
  readonly isOpen: () => boolean;
  /**
   * Call this when a datagram with this counter was sent. Probe replies do not count, since they are never confirmed.
   */
  readonly sent: (counter: number, nowMs: number) => void;
  /** Call this for an authenticated datagram; `seen` is the highest counter that the other side has received. */
  readonly acknowledge: (seen: number, nowMs: number) => void;
  /** Call this when the other side's address changed: the new path is not confirmed yet. */
  readonly moved: (nowMs: number) => void;
  /** Handles expired timeouts. True when a probe must be sent now. */
  readonly wake: (nowMs: number) => boolean;
  readonly nextWakeMs: () => number;
}

/** The first probe is due at once. */
export function createDatagramPath(random: Random, startMs: number): DatagramPath {
  let isOpen = false;
  /** The first sent counter that the other side has not confirmed. */
  let unproven: number | undefined;
  let lastCounter = 0;
  /** The probes sent since the last confirmation. */
  let doubts = 0;
  let probedMs = -Infinity;
  let dueMs = startMs;

  const jittered = (ms: number): number => ms * (0.75 + random.float() / 2);

  const time = (nowMs: number): void => {
    if (isOpen) {
      dueMs =
        nowMs + (unproven === undefined ? jittered(KEEPALIVE_INTERVAL_MS) : CONFIRM_TIMEOUT_MS);
    } else {
      const pauseMs = Math.min(RETRY_LONGEST_MS, RETRY_FIRST_MS * 2 ** Math.min(doubts, 16));
      dueMs = nowMs + jittered(pauseMs);
    }
  };

  return {
    isOpen: () => isOpen,
    sent: (counter, nowMs) => {
      lastCounter = counter;
      if (unproven !== undefined) return;
      unproven = counter;
      if (isOpen) dueMs = Math.min(dueMs, nowMs + CONFIRM_TIMEOUT_MS);
    },
    acknowledge: (seen, nowMs) => {
      if (unproven !== undefined && seen >= unproven) {
        unproven = seen < lastCounter ? seen + 1 : undefined;
        isOpen = true;
        doubts = 0;
        time(nowMs);
      } else if (!isOpen) {
        // Datagrams arrive from the other side, so it is worth trying the other direction at once.
        dueMs = Math.min(dueMs, Math.max(nowMs, probedMs + RETRY_FIRST_MS));
      }
    },
    moved: (nowMs) => {
      unproven = undefined;
      dueMs = Math.min(dueMs, Math.max(nowMs, probedMs + RETRY_FIRST_MS));
    },
    wake: (nowMs) => {
      if (nowMs < dueMs) return false;
      if (unproven !== undefined && doubts >= FAILED_PROBES_LIMIT) isOpen = false;
      doubts += 1;
      probedMs = nowMs;
      time(nowMs);
      return true;
    },
    nextWakeMs: () => dueMs,
  };
}
