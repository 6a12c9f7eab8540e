// The state of one probe of one container: when it runs next, and what its results so far mean. Pure.
//
//              successes in a row >= successThreshold
//   unknown ------------------------------------------> success
//      |   \                                            ^     |
//      |    `-- failures in a row >= failureThreshold --|--.  | failures >= failureThreshold
//      v                                                |  v  v
//   (first probe after initialDelay)                    `- failure

import type { Probe } from 'kubernetes-types/core/v1.d.ts';
import type { ProbeOutcome } from './probe-result.ts';

export type ProbeKind = 'startup' | 'readiness' | 'liveness';

export interface ProbeState {
  readonly verdict: 'unknown' | 'success' | 'failure';
  /** The number of equal results in a row; at most one of the two is above 0. */
  readonly successes: number;
  readonly failures: number;
  /** When the probe runs next, by the clock of the pod's actor. */
  readonly nextAtMs: number;
  /** Whether the probe is running; it never runs twice at the same time. */
  readonly isProbing: boolean;
  /** The message of the last failure. */
  readonly message: string;
  /** How many early retries have been scheduled. Undefined before the first result, and once they are over. */
  readonly earlyRetries?: number | undefined;
}

/** A new container that does not listen yet is tried again soon. These attempts are neither counted nor reported. */
const EARLY_RETRIES = { limit: 30, intervalMs: 100 } as const;

export function periodMs(probe: Probe): number {
  return Math.max(1, probe.periodSeconds ?? 10) * 1_000;
}

export function timeoutMs(probe: Probe): number {
  return Math.max(1, probe.timeoutSeconds ?? 1) * 1_000;
}

export function beginProbe(probe: Probe, startedAtMs: number): ProbeState {
  return {
    verdict: 'unknown',
    successes: 0,
    failures: 0,
    nextAtMs: startedAtMs + (probe.initialDelaySeconds ?? 0) * 1_000,
    isProbing: false,
    message: '',
  };
}

export function markProbing(state: ProbeState): ProbeState {
  return { ...state, isProbing: true };
}

/** As `afterProbe`, with early retries for a probe of a TCP port, which costs the program nothing. */
export function afterReadinessProbe(
  state: ProbeState,
  probe: Probe,
  outcome: ProbeOutcome,
  nowMs: number,
): ProbeState {
  const { earlyRetries = 0, verdict, failures, successes } = state;
  const next = afterProbe(state, probe, outcome, nowMs);
  const isFirst = verdict === 'unknown' && failures + successes === 0;
  const isEarly = (isFirst || earlyRetries > 0) && earlyRetries < EARLY_RETRIES.limit;
  if (!isEarly || probe.tcpSocket === undefined || typeof outcome !== 'string')
    return next.earlyRetries === undefined ? next : { ...next, earlyRetries: undefined };
  return {
    ...(isFirst ? next : state),
    isProbing: false,
    earlyRetries: earlyRetries + 1,
    nextAtMs: nowMs + EARLY_RETRIES.intervalMs,
  };
}

/** The state after a result at `nowMs`. */
export function afterProbe(
  state: ProbeState,
  probe: Probe,
  outcome: ProbeOutcome,
  nowMs: number,
): ProbeState {
  const nextAtMs = nowMs + periodMs(probe);
  // The result does not count, because a container must not be restarted when only the engine is down.
  if (typeof outcome === 'object' && 'unknown' in outcome) {
    return { ...state, nextAtMs, isProbing: false };
  }
  const isSuccess = typeof outcome !== 'string';
  const successes = isSuccess ? state.successes + 1 : 0;
  const failures = isSuccess ? 0 : state.failures + 1;
  const isUp = successes >= Math.max(1, probe.successThreshold ?? 1);
  const isDown = failures >= Math.max(1, probe.failureThreshold ?? 3);
  return {
    verdict: isUp ? 'success' : isDown ? 'failure' : state.verdict,
    successes,
    failures,
    nextAtMs,
    isProbing: false,
    message: isSuccess ? '' : outcome,
  };
}
