// Finds faults that only a log shows: its usual lines have stopped, or it reports an error that the objects confirm. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { type Impact, type Subject, ERROR_LINE } from '../../objects/health/finding.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { idOf } from './alert.ts';
import {
  compareLogs,
  firstMsOf,
  keepsComing,
  lastMsOf,
  pausesOf,
} from './comparison/log-changes.ts';
import type { LogSample } from './comparison/log-changes.ts';
import type { LogLine, LogTemplate } from './comparison/log-templates.ts';
import { namedServices } from './comparison/neighbourhood.ts';
import { logCause, reportsAbsence } from './log-causes.ts';
import { ownerOfPod } from './symptoms/owners.ts';
import { runRemedy, targetOf } from './symptoms/remedies.ts';
import { revisionsOf } from './symptoms/revisions.ts';
import {
  createdMs,
  MINUTE_MS,
  NEVER,
  subjectOf,
  subjectText,
  type Observations,
  type Symptom,
} from './symptoms/symptom.ts';

/** Earlier errors of a running container may have been resolved since. */
const RECENT_MS = 2 * MINUTE_MS;
const QUOTED_LINES = 5;
/** The usual lines are learned from these first parts of a log in turn, since the change may lie anywhere in it. */
const LEARNED_SHARES = [0.6, 0.3, 0.1, 0.03];
/** A line replaces another if it has come this often, and began within this time of the other's end. */
const REPEATS_LIMIT = 4;
const HANDOVER_MS = 2 * MINUTE_MS;
/** A loop has printed so many lines, and no pause was this many times the usual one. */
const LOOP_LINES = 15;
const LOOP_JITTER = 4;

type Pod = Stored<'Pod'>;

export interface ExaminedWorkload {
  readonly owner: Subject;
  /** Its newest pod that is running or has succeeded. */
  readonly pod: Pod;
}

export function workloadsToExamine(
  pods: readonly Pod[],
  view: ObjectView,
): readonly ExaminedWorkload[] {
  const newest = new Map<string, ExaminedWorkload>();
  for (const pod of pods.toSorted((a, b) => createdMs(a) - createdMs(b))) {
    const owner = ownerOfPod(pod, view);
    const hasRun = pod.status?.phase === 'Running' || pod.status?.phase === 'Succeeded';
    if (owner !== undefined && hasRun && pod.metadata.deletionTimestamp === undefined)
      newest.set(idOf(owner), { owner, pod });
  }
  return [...newest.values()];
}

const readingRemedy = (owner: Subject, ...flags: readonly string[]): Symptom['remedies'][number] =>
  runRemedy('Read its logs', owner.namespace, 'logs', targetOf(owner), ...flags);

/** A fault if the objects confirm a cause of the errors. Otherwise only a note, because most programs log some. */
export function loggedErrors(
  { owner, pod }: ExaminedWorkload,
  container: string,
  lines: readonly string[],
  seen: Observations,
): Symptom | undefined {
  // A web server logs each request for a missing file as an error.
  const errors = lines.filter((line) => ERROR_LINE.test(line) && !reportsAbsence(line));
  if (errors.length === 0) return undefined;
  const cause = logCause({ owner, pod, container, lines: errors }, seen);
  const state = pod.status?.phase === 'Succeeded' ? 'succeeds' : 'runs';
  return {
    ...owner,
    rule: 'logs-errors',
    impact: cause === undefined ? 'note' : 'degraded',
    title: `${subjectText(owner)} ${state}, but its container ${container} logs errors`,
    why: cause?.why,
    evidence: [{ label: 'Last log lines', lines: [...new Set(lines)] }],
    remedies: [...(cause?.remedies ?? []), readingRemedy(owner, '-c', container)],
    afterMs: NEVER,
  };
}

function lastErrors(
  one: ExaminedWorkload,
  all: readonly LogLine[],
  seen: Observations,
): readonly Symptom[] {
  const { metadata, spec, status } = one.pod;
  const sinceMs = status?.phase === 'Running' ? seen.nowMs - RECENT_MS : 0;
  return (spec?.containers ?? []).flatMap(({ name }) => {
    const own = all.filter(
      (line) => line.pod === metadata.name && line.container === name && line.atMs >= sinceMs,
    );
    const texts = own.slice(-QUOTED_LINES).map(({ text }) => text.slice(0, 300));
    return loggedErrors(one, name, texts, seen) ?? [];
  });
}

/** Another image may word the same work differently. */
function hasNewImage(
  { owner, pod }: ExaminedWorkload,
  usual: LogTemplate,
  view: ObjectView,
): boolean {
  if (usual.lines.some((line) => line.pod === pod.metadata.name)) return false;
  const deployment = view.get('Deployment', owner.namespace, owner.name);
  const [now, before] = (deployment === undefined ? [] : revisionsOf(deployment, view)).map(
    ({ spec }) => spec?.template?.spec?.containers.map(({ image }) => image).join(),
  );
  return now === undefined || now !== before;
}

/** Work that comes in bursts may just have ended. */
function isLoop({ lines }: LogTemplate): boolean {
  const pauses = pausesOf(lines);
  const usualMs = Math.max(1_000, pauses[pauses.length >> 1] ?? 0);
  return (
    lines.length >= LOOP_LINES &&
    pauses.at(-1)! <= LOOP_JITTER * usualMs &&
    lines.at(-1)!.atMs - lines[0]!.atMs >= 30_000
  );
}

/** Compose gives a worker a Service too, which has no port and which nothing names. */
function hasClients(service: Stored<'Service'>, owner: Subject, view: ObjectView): boolean {
  const id = idOf(subjectOf('Service', service));
  return (
    (service.spec?.ports ?? []).length > 0 ||
    workloadsToExamine(view.list('Pod', owner.namespace), view).some(
      (other) =>
        idOf(other.owner) !== idOf(owner) &&
        namedServices(other.owner, other.pod.spec, view).some((named) => idOf(named) === id),
    )
  );
}

function changedLog(
  one: ExaminedWorkload,
  sample: LogSample,
  share: number,
  seen: Observations,
): Symptom | undefined {
  const { owner, pod } = one;
  const { view } = seen;
  const { after: lines, readMs } = sample;
  const split = Math.floor(share * lines.length);
  const { added, stopped } = compareLogs({
    ...sample,
    before: lines.slice(0, split),
    after: lines.slice(split),
  });
  const services = view.listSelecting('Service', owner.namespace, pod.metadata.labels);
  const symptom = (impact: Impact, what: string, atMs: number): Symptom => ({
    ...owner,
    rule: 'logs-changed',
    // Visitors are the better judge.
    impact: services.some((service) => seen.trafficOf(subjectOf('Service', service)))
      ? 'note'
      : impact,
    title: `${subjectText(owner)} ${what}`,
    remedies: [readingRemedy(owner, '--since', '1h')],
    onset: { earliestMs: atMs, latestMs: atMs + 1_000 },
    workedBefore: true,
    isUnexplained: true,
    log: {
      node: pod.spec?.nodeName ?? '',
      uid: pod.metadata.uid,
      container: stopped[0]!.lines[0]!.container,
      previous: false,
    },
    afterMs: NEVER,
  });
  for (const usual of stopped) {
    const replacement = added.find(
      (template) =>
        template.lines.length >= REPEATS_LIMIT &&
        keepsComing(template, readMs) &&
        Math.abs(firstMsOf(template) - lastMsOf(usual)) <= HANDOVER_MS,
    );
    if (replacement === undefined) continue;
    const isReworded =
      hasNewImage(one, usual, view) && !ERROR_LINE.test(replacement.lines[0]!.text);
    return symptom(
      isReworded ? 'note' : 'degraded',
      'no longer logs its usual work, and repeats a new line',
      firstMsOf(replacement),
    );
  }
  const loop = stopped.find(isLoop);
  // A server falls silent when its clients do, and a new pod may have nothing to log.
  const isSilent =
    loop !== undefined &&
    !services.some((service) => hasClients(service, owner, view)) &&
    !added.some((template) => keepsComing(template, readMs));
  return isSilent
    ? symptom(
        hasNewImage(one, loop, view) ? 'note' : 'risk',
        'has stopped logging its usual work',
        lastMsOf(loop) + pausesOf(loop.lines).at(-1)!,
      )
    : undefined;
}

/** The worst of what the newest lines of a workload show. */
export function logSymptom(
  one: ExaminedWorkload,
  sample: LogSample,
  seen: Observations,
): Symptom | undefined {
  const isRunning = one.pod.status?.phase === 'Running' && !one.owner.kind.endsWith('Job');
  const found = [
    ...(isRunning
      ? LEARNED_SHARES.flatMap((share) => changedLog(one, sample, share, seen) ?? [])
      : []),
    ...lastErrors(one, sample.after, seen),
  ];
  return (
    found.find(({ impact }) => impact === 'degraded') ??
    found.find(({ impact }) => impact === 'risk') ??
    found[0]
  );
}
