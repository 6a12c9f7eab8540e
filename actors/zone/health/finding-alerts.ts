// Turns lasting findings of `skein doctor` into alerts. Pure.

import type { Operation } from '../../../consensus/index.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { FIRING_LIMIT, firingKey, idOf, type Alert, type AlertProblem } from './alert.ts';

/** A finding of `skein doctor`, limited to the fields that alerts need. */
export interface Finding {
  readonly check: string;
  readonly severity: 'fault' | 'note';
  readonly peers: readonly string[];
  /** The finding's subject, if its peers do not identify it. */
  readonly about?: string | undefined;
  readonly sentence: string;
  readonly remedy?: string;
}

export interface Findings {
  readonly findings: readonly Finding[];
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

/** The checks whose faults are critical, because they mean that writes have stopped or may stop soon. */
const CRITICAL = new Set(['margin', 'room']);

/**
 * Checks that cause no alert: a peer without a quorum reports that itself, an unreachable receiver cannot be notified,
 * and lost zones have a duty of their own.
 */
const CHECKS_WITHOUT_ALERTS = new Set(['quorum', 'receivers', 'zone unreachable']);

export const DOCTOR = 'Doctor';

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

/** Capitalises the sentence, unless it begins with the name of a machine. */
const titleOf = (sentence: string, peers: readonly string[]): string =>
  peers.some((name) => sentence.startsWith(name))
    ? sentence
    : sentence.slice(0, 1).toUpperCase() + sentence.slice(1);

export function problemOf(findings: readonly Finding[]): AlertProblem {
  const { check, peers, about, sentence, remedy } = findings[0]!;
  const rule = check.replaceAll(' ', '-');
  const more = findings.slice(1).map((one) => one.sentence);
  return {
    kind: DOCTOR,
    namespace: '',
    name: `${rule}.${hash64(about ?? [...peers].sort().join()).slice(0, 8)}`,
    rule,
    severity: CRITICAL.has(check) ? 'critical' : 'warning',
    title: titleOf(sentence, peers),
    ...(more.length > 0 && { why: more.join('; ') }),
    remedy,
    machines: peers,
  };
}

/** The observed faults after an examination. Faults with the same machines and check are merged. */
export function seenAfter(
  before: ReadonlyMap<string, ObservedFault>,
  { findings, absent }: Findings,
  firing: ReadonlyMap<string, Alert>,
  nowMs: number,
): ReadonlyMap<string, ObservedFault> {
  const faults = new Map<string, Finding[]>();
  for (const finding of findings) {
    if (finding.severity !== 'fault' || CHECKS_WITHOUT_ALERTS.has(finding.check)) continue;
    const id = idOf(problemOf([finding]));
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
    return [{ type: 'put', key: firingKey(id), value: JSON.stringify(alert) }];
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
