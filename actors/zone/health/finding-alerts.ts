// Turns lasting findings of `skein doctor` into alerts. Pure.

import type { Operation } from '../../../consensus/index.ts';
import type { CheckResult } from '../../objects/health/finding.ts';
import {
  alertRecords,
  FIRING_LIMIT,
  firingKey,
  idOf,
  type Alert,
  type AlertProblem,
} from './alert.ts';
import { DOCTOR, findingOfCheck } from './doctor-findings.ts';
import { alertProblemOf } from './finding-formats.ts';

export interface Findings {
  readonly findings: readonly CheckResult[];
  /** Machines that did not respond, so their health is unknown. */
  readonly absent: readonly string[];
}

const MINUTE_MS = 60_000;
const USUAL_MS = 15 * MINUTE_MS;
const HOUR_MS = 60 * MINUTE_MS;

/** How long a fault must last before it fires, by check. */
const AFTER_MS: Readonly<Record<string, number>> = {
  // A short delay, so that the alert about fault tolerance is sent together with the alert about the lost machine.
  margin: 20_000,
  answers: 5 * MINUTE_MS,
  'single writers': 5 * MINUTE_MS,
  volumes: 5 * MINUTE_MS,
  replication: 5 * MINUTE_MS,
  protection: 5 * MINUTE_MS,
  takeover: 0,
  webhooks: 5 * MINUTE_MS,
  'api services': 5 * MINUTE_MS,
  room: 5 * MINUTE_MS,
  engine: 5 * MINUTE_MS,
  // A failed backup is retried for a while first.
  backups: 30 * MINUTE_MS,
  certificates: HOUR_MS,
  clocks: HOUR_MS,
  disk: HOUR_MS,
  links: HOUR_MS,
  members: HOUR_MS,
  versions: HOUR_MS,
};

/**
 * Checks that cause no alert: a peer without a quorum reports that itself, an unreachable receiver cannot be notified,
 * and lost zones have a duty of their own.
 */
const CHECKS_WITHOUT_ALERTS = new Set(['quorum', 'receivers', 'zone unreachable']);

/** An observed fault. These are tracked by alert id. */
export interface ObservedFault {
  readonly problem: AlertProblem;
  readonly sinceMs: number;
  readonly afterMs: number;
  /** The number of consecutive examinations that did not find the fault. */
  readonly misses: number;
}

/** A fault is resolved when two examinations have not found it. */
const MISSES_LIMIT = 2;
/** The second of them follows the first after this time. */
const CONFIRM_MS = 2 * MINUTE_MS;

export const seenBefore = (
  firing: ReadonlyMap<string, Alert>,
): ReadonlyMap<string, ObservedFault> =>
  new Map(
    [...firing]
      .filter(([, { kind }]) => kind === DOCTOR)
      .map(([id, alert]) => {
        const { sinceMs, firedAtMs: _, recoveredAtMs, ...problem } = alert;
        return [id, { problem, sinceMs, afterMs: 0, misses: recoveredAtMs === undefined ? 0 : 1 }];
      }),
  );

/** One alert for the results of one check about the same machines. It stores the remedy in the check's own words. */
function problemOf([first, ...others]: readonly CheckResult[]): AlertProblem {
  const why = others.length === 0 ? undefined : others.map(({ sentence }) => sentence).join('; ');
  const { machines, ...problem } = alertProblemOf(findingOfCheck(first!));
  return { ...problem, why, remedy: first!.remedy, machines };
}

/** The observed faults after an examination. Faults with the same machines and check are merged. */
export function seenAfter(
  before: ReadonlyMap<string, ObservedFault>,
  { findings, absent }: Findings,
  firing: ReadonlyMap<string, Alert>,
  nowMs: number,
): ReadonlyMap<string, ObservedFault> {
  const faults = new Map<string, CheckResult[]>();
  for (const finding of findings) {
    if (finding.severity !== 'fault' || CHECKS_WITHOUT_ALERTS.has(finding.check)) continue;
    const id = idOf(findingOfCheck(finding));
    faults.set(id, [...(faults.get(id) ?? []), finding]);
  }
  const next = new Map<string, ObservedFault>();
  for (const [id, found] of faults) {
    const { sinceMs = nowMs } = before.get(id) ?? {};
    const afterMs = AFTER_MS[found[0]!.check] ?? USUAL_MS;
    next.set(id, { problem: problemOf(found), sinceMs, afterMs, misses: 0 });
  }
  for (const [id, seen] of before) {
    if (next.has(id)) continue;
    // The health of a machine that does not respond is unknown.
    const isUnknown = (seen.problem.machines ?? []).some((name) => absent.includes(name));
    const misses = isUnknown ? seen.misses : seen.misses + 1;
    if (firing.has(id) && misses < MISSES_LIMIT) next.set(id, { ...seen, misses });
  }
  return next;
}

const isDue = ({ sinceMs, afterMs, misses }: ObservedFault, nowMs: number): boolean =>
  misses === 0 && sinceMs + afterMs <= nowMs;

/** The writes that bring the alert records up to date. */
export function findingWrites(
  seen: ReadonlyMap<string, ObservedFault>,
  firing: ReadonlyMap<string, Alert>,
  nowMs: number,
): readonly Operation[] {
  const puts = [...seen].flatMap(([id, one]): Operation[] => {
    const before = firing.get(id);
    const isRecovering = one.misses > 0;
    const isCurrent =
      before === undefined
        ? !isDue(one, nowMs)
        : isRecovering === (before.recoveredAtMs !== undefined);
    if (isCurrent) return [];
    const alert: Alert = {
      ...(before ?? { ...one.problem, sinceMs: one.sinceMs, firedAtMs: nowMs }),
      recoveredAtMs: isRecovering ? nowMs : undefined,
    };
    return [alertRecords.at(id).put(alert)];
  });
  const deletes = [...firing].flatMap(([id, { kind }]): Operation[] =>
    kind === DOCTOR && !seen.has(id) ? [{ type: 'delete', key: firingKey(id) }] : [],
  );
  // Workload alerts do not count against the limit for the doctor's alerts.
  const known = [...firing.values()].filter(({ kind }) => kind === DOCTOR).length;
  return [...deletes, ...puts.slice(0, Math.max(0, FIRING_LIMIT - known))];
}

/** The time of the next examination: when a fault will have lasted or recovered long enough, or after the usual interval. */
export function nextExaminationMs(
  seen: ReadonlyMap<string, ObservedFault>,
  nowMs: number,
  usualMs: number,
): number {
  const waits = [...seen.values()]
    .map(({ sinceMs, afterMs, misses }) => (misses > 0 ? CONFIRM_MS : sinceMs + afterMs - nowMs))
    .filter((leftMs) => leftMs > 0);
  return Math.min(usualMs, ...waits);
}
