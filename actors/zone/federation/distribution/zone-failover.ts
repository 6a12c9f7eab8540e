// The failover state that this zone tracks for another zone: when it becomes unreachable, and how it takes its replicas
// back. Pure.
//
//           30 s unreachable              reachable             after the failback delay, each minute
//    (none) ----------------> silent ---------------> returning -------------------------------------> a quarter
//                               ^   30 s unreachable      |                                            fails back
//                               +-------------------------+     nothing failed over for a day: (none)
//
// A zone without a quorum counts as unreachable. A zone whose own replicas another zone has covered was the absent side,
// or one side of a partition: it keeps no replicas for returning zones.

import type { FailoverState } from '../../../objects/federation/zone-records.ts';

/** A zone fails over after it has been unreachable for this long. */
export const FAILOVER_AFTER_MS = 30_000;
const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/**
 * How long a zone must be continuously reachable before it takes replicas back: longer after each outage within a day.
 */
const FAILBACK_DELAY_MINUTES = [5, 10, 20, 40, 60];
/** The fraction of its replicas that the zone then takes back each minute. */
const STEP = 0.25;

/** The current reachability of another zone. */
export interface ZoneReachability {
  readonly isReachable: boolean;
  readonly forMs: number;
  /** When the zone was last unreachable, however briefly, in Unix time; undefined if that was never observed. */
  readonly brokenMs?: number | undefined;
  /** Whether any zone has just reported that it covers for this zone. */
  readonly isSelfCovered?: boolean;
}

export interface NextFailoverState {
  readonly state: FailoverState | undefined;
  /** The time until the state changes if reachability stays the same; undefined for never. */
  readonly recheckInMs: number | undefined;
}

const stay = (failoverState: FailoverState | undefined, checkInMs?: number): NextFailoverState => ({
  state: failoverState,
  recheckInMs: checkInMs,
});

export function nextFailoverState(
  known: FailoverState | undefined,
  { isReachable, forMs, brokenMs = 0, isSelfCovered = false }: ZoneReachability,
  nowMs: number,
): NextFailoverState {
  if (!isReachable) return whileUnreachable(known, forMs, nowMs);
  if (known === undefined) return stay(undefined);
  // The zone was unreachable in between, or the timestamp comes from a wrong clock.
  const isNew = known.covered > 0 && (brokenMs > known.sinceMs || known.sinceMs > nowMs);
  if (known.state === 'silent' || isNew) {
    const returning = { ...known, state: 'returning', sinceMs: nowMs } as const;
    return stay(returning, failbackDelayMs(known));
  }
  return returning(isSelfCovered && known.covered > 0 ? { ...known, covered: 0 } : known, nowMs);
}

/**
 * Whether this zone covers for a zone in that state. That holds for a minute after the zone's return in any case, so
 * that both sides of a partition learn of it.
 */
export const isCovering = ({ covered, sinceMs }: FailoverState, nowMs: number): boolean =>
  covered > 0 || nowMs - sinceMs < MINUTE_MS;

function whileUnreachable(
  known: FailoverState | undefined,
  forMs: number,
  nowMs: number,
): NextFailoverState {
  if (known?.state === 'silent') return stay(known);
  if (forMs < FAILOVER_AFTER_MS) return stay(known, FAILOVER_AFTER_MS - forMs);
  const lately = (known?.fellMs ?? []).filter((atMs) => atMs > nowMs - DAY_MS);
  // Another outage is not a new failover while other zones still run all of the zone's replicas.
  const isFall = known === undefined || known.covered < 1;
  const fellMs = isFall ? [...lately, nowMs].slice(-FAILBACK_DELAY_MINUTES.length) : lately;
  const stage = isFall ? undefined : known.wave;
  return stay({
    state: 'silent',
    sinceMs: nowMs,
    covered: 1,
    fellMs,
    ...(stage && { wave: stage }),
  });
}

const failbackDelayMs = ({ fellMs }: FailoverState): number => {
  const minutes =
    FAILBACK_DELAY_MINUTES[Math.max(0, fellMs.length - 1)] ?? FAILBACK_DELAY_MINUTES.at(-1)!;
  return minutes * MINUTE_MS;
};

function returning(known: FailoverState, nowMs: number): NextFailoverState {
  const steadyMs = Math.max(0, nowMs - known.sinceMs - failbackDelayMs(known));
  const isPatient = nowMs - known.sinceMs < failbackDelayMs(known);
  const steps = isPatient ? 0 : 1 + Math.floor(steadyMs / MINUTE_MS);
  const failedOver = Math.min(known.covered, Math.max(0, 1 - steps * STEP));
  if (failedOver > 0) {
    const nextMs = known.sinceMs + failbackDelayMs(known) + steps * MINUTE_MS;
    return stay(
      failedOver === known.covered ? known : { ...known, covered: failedOver },
      nextMs - nowMs,
    );
  }
  // The failover state is kept for a day after the zone's last failover.
  const forgottenMs = (known.fellMs.at(-1) ?? 0) + DAY_MS;
  if (forgottenMs <= nowMs) return stay(undefined);
  return stay(known.covered === 0 ? known : { ...known, covered: failedOver }, forgottenMs - nowMs);
}
