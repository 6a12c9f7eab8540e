// The health of public endpoints from their probes, and the endpoints that a name resolves to. Pure.
//
//   new --one success--> healthy --three failures--> withdrawn --30 s of successes--> healthy

import type { Result } from '../../../runtime/index.ts';
import type { ProbeTarget } from './name-server.ts';

const FAILURES_TO_WITHDRAW = 3;
const RESTORE_AFTER_MS = 30_000;
const AVOIDED_RANK = 2;

export type TargetHealth =
  | { readonly state: 'healthy'; readonly failures: number }
  /** The target has never responded. */
  | { readonly state: 'new' | 'withdrawn'; readonly why: string }
  | { readonly state: 'recovering'; readonly sinceMs: number };

/** By `targetKey`. */
export type HealthTable = ReadonlyMap<string, TargetHealth>;

export const targetKey = ({ node, address, port, protocol }: ProbeTarget): string =>
  `${node} ${address} ${port} ${protocol}`;

export function healthAfter(
  before: TargetHealth | undefined,
  probe: Result<void>,
  nowMs: number,
): TargetHealth {
  if (probe.ok) {
    if (before?.state === 'withdrawn') return { state: 'recovering', sinceMs: nowMs };
    const isEarly = before?.state === 'recovering' && nowMs - before.sinceMs < RESTORE_AFTER_MS;
    return isEarly ? before : { state: 'healthy', failures: 0 };
  }
  if (before?.state === 'healthy' && before.failures + 1 < FAILURES_TO_WITHDRAW) {
    return { state: 'healthy', failures: before.failures + 1 };
  }
  const isNew = before === undefined || before.state === 'new';
  return { state: isNew ? 'new' : 'withdrawn', why: probe.error.message };
}

export interface SelectedTarget extends ProbeTarget {
  /** What speaks against the endpoint. */
  readonly problem: string | undefined;
  /** An endpoint with a problem is still answered if no endpoint is better. */
  readonly isAnswered: boolean;
}

function rankOf(
  health: TargetHealth | undefined,
  avoided: string | undefined,
): { readonly rank: number; readonly problem?: string } {
  if (health === undefined) return { rank: 3, problem: 'not probed yet' };
  if ('why' in health) return { rank: 3, problem: `its probe fails: ${health.why}` };
  if (avoided !== undefined) return { rank: AVOIDED_RANK, problem: avoided };
  return health.state === 'healthy'
    ? { rank: 0 }
    : { rank: 1, problem: `it responds again, and returns after ${RESTORE_AFTER_MS / 1_000} s` };
}

/**
 * `whyAvoided` says why a zone should get no clients although it responds. A zone that `isCutOff` cannot tell from its
 * probes what clients reach, so it answers with all endpoints unless another zone responds.
 */
export function selectTargets(
  targets: readonly ProbeTarget[],
  health: HealthTable,
  whyAvoided: (zone: string) => string | undefined,
  isCutOff = false,
): readonly SelectedTarget[] {
  const ranks = targets.map((one) => rankOf(health.get(targetKey(one)), whyAvoided(one.zone)));
  const best = Math.min(...ranks.map(({ rank }) => rank));
  return targets.map((target, i) => ({
    ...target,
    problem: ranks[i]!.problem,
    isAnswered: ranks[i]!.rank === best || (isCutOff && best === AVOIDED_RANK),
  }));
}
