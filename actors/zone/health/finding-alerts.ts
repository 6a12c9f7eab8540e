// Makes alerts of what the doctor finds, once it has lasted. Pure.

import type { Operation } from '../../../consensus/index.ts';
import { hash64 } from '../../kinds/values/stable-hash.ts';
import { FIRING_LIMIT, firingKey, idOf } from './alert.ts';
import type { Alert, Trouble } from './alert.ts';

/** What `skein doctor` says, as far as alerts need it. */
export interface Finding {
  readonly check: string;
  readonly severity: 'fault' | 'note';
  readonly peers: readonly string[];
  /** What it is about, if the peers do not say it. */
  readonly about?: string | undefined;
  readonly sentence: string;
  readonly remedy?: string;
}

export interface Findings {
  readonly findings: readonly Finding[];
  /** Machines that did not answer: nobody knows whether they are well. */
  readonly absent: readonly string[];
}

const MINUTE_MS = 60_000;
const USUAL_MS = 15 * MINUTE_MS;
const HOUR_MS = 60 * MINUTE_MS;

/** How long a fault lasts before somebody is told. */
const AFTER_MS: Readonly<Record<string, number>> = {
  // So it is told with the machine that is lost.
  margin: 20_000,
  answers: 5 * MINUTE_MS,
  'single writers': 5 * MINUTE_MS,
  volumes: 5 * MINUTE_MS,
  webhooks: 5 * MINUTE_MS,
  'api services': 5 * MINUTE_MS,
  room: 5 * MINUTE_MS,
  engine: 5 * MINUTE_MS,
  // It is tried again for a while before.
  backups: 30 * MINUTE_MS,
  certificates: HOUR_MS,
  clocks: HOUR_MS,
  disk: HOUR_MS,
  links: HOUR_MS,
  members: HOUR_MS,
  versions: HOUR_MS,
};

/** Writes stop soon, or have stopped. */
const CRITICAL = new Set(['margin', 'room']);

/** A machine without quorum tells that itself, and a receiver that is away cannot be told of it. */
const UNTOLD = new Set(['quorum', 'receivers']);

export const DOCTOR = 'Doctor';

/** What was seen, by the id of its alert. */
export interface Seen {
  readonly trouble: Trouble;
  readonly sinceMs: number;
  readonly afterMs: number;
  /** How often in a row it was not found any more. */
  readonly misses: number;
}

/** It is over when two examinations did not find it. */
const MISSES_LIMIT = 2;

export const seenBefore = (firing: ReadonlyMap<string, Alert>): ReadonlyMap<string, Seen> =>
  new Map(
    [...firing]
      .filter(([, { kind }]) => kind === DOCTOR)
      .map(([id, alert]) => {
        const { sinceMs, firedAtMs: _, ...trouble } = alert;
        return [id, { trouble, sinceMs, afterMs: 0, misses: 0 }];
      }),
  );

/** Names of machines stay as they are. */
const titleOf = (sentence: string, peers: readonly string[]): string =>
  peers.some((name) => sentence.startsWith(name))
    ? sentence
    : sentence.slice(0, 1).toUpperCase() + sentence.slice(1);

function troubleOf(findings: readonly Finding[]): Trouble {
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

/** What is known after an examination. Several faults with the same machines and check are one. */
export function seenAfter(
  before: ReadonlyMap<string, Seen>,
  { findings, absent }: Findings,
  firing: ReadonlyMap<string, Alert>,
  nowMs: number,
): ReadonlyMap<string, Seen> {
  const faults = new Map<string, Finding[]>();
  for (const finding of findings) {
    if (finding.severity !== 'fault' || UNTOLD.has(finding.check)) continue;
    const id = idOf(troubleOf([finding]));
    faults.set(id, [...(faults.get(id) ?? []), finding]);
  }
  const next = new Map<string, Seen>();
  for (const [id, found] of faults) {
    const { sinceMs = nowMs } = before.get(id) ?? {};
    const afterMs = AFTER_MS[found[0]!.check] ?? USUAL_MS;
    next.set(id, { trouble: troubleOf(found), sinceMs, afterMs, misses: 0 });
  }
  for (const [id, seen] of before) {
    if (next.has(id)) continue;
    // Of a machine that does not answer, nobody knows whether it is well.
    const isUnknown = (seen.trouble.machines ?? []).some((name) => absent.includes(name));
    const misses = isUnknown ? seen.misses : seen.misses + 1;
    if (firing.has(id) && misses < MISSES_LIMIT) next.set(id, { ...seen, misses });
  }
  return next;
}

const isDue = ({ sinceMs, afterMs, misses }: Seen, nowMs: number): boolean =>
  misses === 0 && sinceMs + afterMs <= nowMs;

/** What the log has to learn. */
export function findingWrites(
  seen: ReadonlyMap<string, Seen>,
  firing: ReadonlyMap<string, Alert>,
  nowMs: number,
): readonly Operation[] {
  const puts = [...seen].flatMap(([id, one]): Operation[] => {
    if (firing.has(id) || !isDue(one, nowMs)) return [];
    const alert: Alert = { ...one.trouble, sinceMs: one.sinceMs, firedAtMs: nowMs };
    return [{ type: 'put', key: firingKey(id), value: JSON.stringify(alert) }];
  });
  const deletes = [...firing].flatMap(([id, { kind }]): Operation[] =>
    kind === DOCTOR && !seen.has(id) ? [{ type: 'delete', key: firingKey(id) }] : [],
  );
  // Those of workloads take no room from them.
  const known = [...firing.values()].filter(({ kind }) => kind === DOCTOR).length;
  return [...deletes, ...puts.slice(0, Math.max(0, FIRING_LIMIT - known))];
}

/** The next examination: when something will have lasted long enough, or after the usual time. */
export function nextExaminationMs(
  seen: ReadonlyMap<string, Seen>,
  nowMs: number,
  usualMs: number,
): number {
  const waits = [...seen.values()]
    .map(({ sinceMs, afterMs }) => sinceMs + afterMs - nowMs)
    .filter((leftMs) => leftMs > 0);
  return Math.min(usualMs, ...waits);
}
