// Decides whether the main thread hangs, from samples that the watchdog's thread takes of it. Pure.
//
// Elapsed time is never evidence, because a paused or starved process loses time without any fault of its own. A thread
// hangs if it completes no turn of the event loop while it uses much CPU time, or while it sleeps through many samples.

/** The main thread at one moment. */
export interface ThreadSample {
  /** Increases with every heartbeat of the event loop. */
  readonly heartbeats: number;
  readonly cpuMs: number;
  /** Whether the thread runs or waits for a CPU. */
  readonly isRunnable: boolean;
  /** The resident memory of the process. */
  readonly memoryBytes: number;
}

export interface HangLimits {
  /** The time between two heartbeats, and between two samples. */
  readonly intervalMs: number;
  /** The CPU time that one turn may take in a small process. */
  readonly cpuMs: number;
  /** A garbage collection, and a turn over the whole state, take longer in a large one. */
  readonly cpuMsPerGib: number;
  /** A system call may wait for a slow disk for this many samples in a row. */
  readonly blockedSamples: number;
}

export const HANG_LIMITS: HangLimits = {
  intervalMs: 2_000,
  cpuMs: 10_000,
  cpuMsPerGib: 20_000,
  blockedSamples: 30,
};

/** What the main thread has done since its last heartbeat. */
export interface Stall {
  /** The first sample with the present heartbeat. Its memory counts, so a loop that allocates gains no time. */
  readonly first: ThreadSample;
  readonly last: ThreadSample;
  /** Samples in a row in which the thread slept and had used no CPU time since the one before. */
  readonly blockedSamples: number;
}

export function nextStall(stall: Stall | undefined, sample: ThreadSample): Stall {
  if (stall?.first.heartbeats !== sample.heartbeats) {
    return { first: sample, last: sample, blockedSamples: 0 };
  }
  const isBlocked = !sample.isRunnable && sample.cpuMs === stall.last.cpuMs;
  return { ...stall, last: sample, blockedSamples: isBlocked ? stall.blockedSamples + 1 : 0 };
}

/** Completes "the main thread hung: ". Undefined if it does not hang. */
export function hangOf(
  { first, last, blockedSamples }: Stall,
  limits: HangLimits,
): string | undefined {
  const usedMs = last.cpuMs - first.cpuMs;
  if (usedMs >= limits.cpuMs + (limits.cpuMsPerGib * first.memoryBytes) / 2 ** 30) {
    return `it used ${Math.round(usedMs / 1_000)} s of CPU time in one turn`;
  }
  if (blockedSamples < limits.blockedSamples) return undefined;
  return `it was blocked for ${Math.round((blockedSamples * limits.intervalMs) / 1_000)} s`;
}
