// Suspicion timeouts: the more observers confirm a suspicion, the less time the suspect has to refute (Lifeguard).
// Pure.

import type { MeshTiming } from '../timing.ts';
import type { PeerId } from '../transport.ts';

/**
 * A peer that refuted recently is slow and not dead, so its suspicions last longer. This many refutations are
 * remembered, and one is forgotten every `REFUTATION_MEMORY_MS`.
 */
const REFUTATIONS_LIMIT = 3;
const REFUTATION_MEMORY_MS = 15_000;

interface Suspicion {
  readonly startedMs: number;
  /** Multiplies the time until this peer itself declares the suspect dead (Lifeguard). At least 1. */
  patience: number;
  /** How long this process itself was paused during the suspicion. */
  excusedMs: number;
  /** The first observer raised the suspicion; the other observers confirm it. */
  readonly observers: Set<PeerId>;
  /** Whether another peer reports the suspect as dead. */
  isReportedDead: boolean;
  deadlineAtMs: number;
}

export interface Suspicions {
  readonly size: () => number;
  readonly firstObserver: (peer: PeerId) => PeerId | undefined;
  /** The peers that `by` suspects. */
  readonly voicedBy: (by: PeerId) => readonly PeerId[];
  /** Starts a suspicion, replacing any earlier suspicion of the peer. */
  readonly begin: (peer: PeerId, by: PeerId, nowMs: number) => void;
  /** Call this when a suspect, or a peer considered dead, has refuted. Its next suspicion lasts longer. */
  readonly refuted: (peer: PeerId, nowMs: number) => void;
  /** Forgets everything about a peer. */
  readonly forget: (peer: PeerId) => void;
  /** Counts a confirmation. False if this observer was already counted, or there are enough confirmations. */
  readonly confirm: (peer: PeerId, by: PeerId) => boolean;
  /**
   * Call this when another peer reports the suspect as dead. True if the suspect has had enough time to refute;
   * otherwise its remaining time is shortened.
   */
  readonly reportedDead: (peer: PeerId, nowMs: number) => boolean;
  /** Gives the suspect at least this many times as long to refute. */
  readonly stretch: (peer: PeerId, timeoutFactor: number) => void;
  readonly end: (peer: PeerId) => void;
  readonly due: (nowMs: number) => readonly PeerId[];
  readonly nextDeadlineMs: () => number | undefined;
  readonly excuse: (stalledMs: number) => void;
  /**
   * While cautious, confirmations do not shorten suspicions: many members are silent at once, and it may be the
   * network.
   */
  readonly setCautious: (isCautious: boolean) => void;
}

/** `sizeOf` returns the cluster's size: in large clusters a suspect has more time to refute. */
export function createSuspicions(timing: MeshTiming, sizeOf: () => number): Suspicions {
  const suspicions = new Map<PeerId, Suspicion>();
  /** At most one entry for each member. */
  const refutations = new Map<PeerId, { readonly count: number; readonly lastMs: number }>();
  let isCautious = false;
  let next: number | undefined;
  let isNextKnown = true;

  /**
   * A suspicion's timeout: starts at the maximum and approaches the minimum with the logarithm of the confirmations.
   */
  const lastsMs = (observers: number): number => {
    const size = sizeOf();
    // The suspect and the first observer cannot confirm a suspicion.
    const needed = Math.max(0, Math.min(timing.confirmations, size - 2));
    const maxMs = timing.suspicionMaxMs * Math.max(1, Math.log10(size));
    if (isCautious) return maxMs;
    const confirmed = Math.min(observers - 1, needed);
    const fraction = needed === 0 ? 1 : Math.log(confirmed + 1) / Math.log(needed + 1);
    return Math.max(timing.suspicionMinMs, maxMs - (maxMs - timing.suspicionMinMs) * fraction);
  };

  const time = (suspicion: Suspicion): void => {
    const { startedMs, excusedMs, patience: timeoutFactor, observers, isReportedDead } = suspicion;
    const patientMs = lastsMs(observers.size) * timeoutFactor;
    // The peer that reports the death has already waited long enough.
    const lasts = isReportedDead ? Math.min(patientMs, timing.hearsayMs) : patientMs;
    suspicion.deadlineAtMs = startedMs + excusedMs + lasts;
    isNextKnown = false;
  };

  const refutationsOf = (peer: PeerId, nowMs: number): number => {
    const known = refutations.get(peer);
    if (known === undefined) return 0;
    return Math.max(0, known.count - Math.floor((nowMs - known.lastMs) / REFUTATION_MEMORY_MS));
  };

  return {
    size: () => suspicions.size,
    firstObserver: (peer) => {
      const [first] = suspicions.get(peer)?.observers ?? [];
      return first;
    },
    voicedBy: (by) =>
      [...suspicions].filter(([, { observers }]) => observers.has(by)).map(([peer]) => peer),
    begin: (peer, by, nowMs) => {
      const observers = new Set([by]);
      const timeoutFactor = 1 + refutationsOf(peer, nowMs);
      const suspicion: Suspicion = {
        startedMs: nowMs,
        patience: timeoutFactor,
        excusedMs: 0,
        observers,
        isReportedDead: false,
        deadlineAtMs: 0,
      };
      suspicions.set(peer, suspicion);
      time(suspicion);
    },
    refuted: (peer, nowMs) => {
      const count = Math.min(REFUTATIONS_LIMIT, refutationsOf(peer, nowMs) + 1);
      refutations.set(peer, { count, lastMs: nowMs });
    },
    forget: (peer) => {
      suspicions.delete(peer);
      refutations.delete(peer);
      isNextKnown = false;
    },
    confirm: (peer, by) => {
      const suspicion = suspicions.get(peer);
      if (suspicion === undefined || suspicion.observers.has(by)) return false;
      if (suspicion.observers.size > timing.confirmations) return false;
      suspicion.observers.add(by);
      time(suspicion);
      return true;
    },
    reportedDead: (peer, nowMs) => {
      const suspicion = suspicions.get(peer);
      if (suspicion === undefined) return false;
      suspicion.isReportedDead = true;
      time(suspicion);
      return suspicion.deadlineAtMs <= nowMs;
    },
    stretch: (peer, timeoutFactor) => {
      const suspicion = suspicions.get(peer);
      if (suspicion === undefined || timeoutFactor <= suspicion.patience) return;
      suspicion.patience = timeoutFactor;
      time(suspicion);
    },
    end: (peer) => {
      if (suspicions.delete(peer)) isNextKnown = false;
    },
    due: (nowMs) =>
      [...suspicions].filter(([, { deadlineAtMs }]) => deadlineAtMs <= nowMs).map(([peer]) => peer),
    nextDeadlineMs: () => {
      if (!isNextKnown) {
        next = undefined;
        for (const { deadlineAtMs } of suspicions.values()) {
          if (next === undefined || deadlineAtMs < next) next = deadlineAtMs;
        }
        isNextKnown = true;
      }
      return next;
    },
    excuse: (stalledMs) => {
      for (const suspicion of suspicions.values()) {
        suspicion.excusedMs += stalledMs;
        time(suspicion);
      }
    },
    setCautious: (cautious) => {
      if (isCautious === cautious) return;
      isCautious = cautious;
      for (const suspicion of suspicions.values()) time(suspicion);
    },
  };
}
