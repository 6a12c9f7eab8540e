// Compares the times before and after the onset of a fault, and ranks what differs: changes, log lines, replicas, limits.

import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import type { MayList } from '../../../objects/history/change-history.ts';
import type { Observations, Onset, Symptom } from '../symptoms/symptom.ts';
import { changesBefore } from './changes-before.ts';
import type { ComparisonReadings, LoggedFailure } from './comparison-readings.ts';
import { pathDifference, replicaDifference } from './differences.ts';
import { limitsReached } from './limits-reached.ts';
import { compareLogs, logObservations, firstMsOf, keepsComing } from './log-changes.ts';
import type { LogLine, LogTemplate } from './log-templates.ts';
import { closenessOf, neighbourhoodOf, type Neighbour } from './neighbourhood.ts';
import type { Observation } from './observation.ts';

const OBSERVATIONS_LIMIT = 6;
const CHANGES_LIMIT = 3;
const LOGS_LIMIT = 5;
/** A change is shown from the first score on, and comes first and with its remedy from the second. */
const SHOWN_SCORE = 0.05;
const LIKELY_SCORE = 0.25;
/** A second change is offered for undoing if it is nearly as likely as the first. */
const RIVAL_SHARE = 0.7;
/** What a workload uses may show a fault in its log a moment before visitors notice it. */
const LEAD_MS = 10_000;
/** The times in objects have whole seconds, and the clocks of machines differ. */
const CLOCK_SLACK_MS = 1_500;
/** So long, so many times the mean, and followed by so many failures. */
const LONG_PAUSE = { leastMs: 20_000, factor: 7, followers: 3 } as const;

/** What the user of a comparison may see. */
export interface Reader {
  readonly mayReadLogs: (namespace: string) => boolean;
  /** Without it, no change is shown. */
  readonly mayList?: MayList;
  /** Names variables without their values, for a text that leaves the cluster. */
  readonly hidesValues?: boolean;
}

export interface Comparison {
  readonly sinceMs: number | undefined;
  readonly observations: readonly string[];
  /** The most likely first. */
  readonly remedies: readonly Remedy[];
  /** The deleted object that the first remedy brings back. */
  readonly missing?: Subject | undefined;
  /** Whether an observation explains the fault by itself. */
  readonly hasCause: boolean;
  /** The workloads that such observations are about. */
  readonly culprits?: readonly Subject[];
  /** The last line of each new template in the log of the failing workload. Undefined if that log was not compared. */
  readonly newLines: readonly LogLine[] | undefined;
}

const exactly = (atMs: number): Onset => ({ earliestMs: atMs, latestMs: atMs + CLOCK_SLACK_MS });

/** The symptom that shows the fault to visitors tells its time best. Otherwise the oldest symptom does. */
function onsetOf(symptoms: readonly Symptom[]): Onset | undefined {
  const sinceMs = Math.min(...symptoms.map((one) => one.sinceMs ?? Infinity));
  const measured = symptoms.find((one) => one.onset !== undefined)?.onset;
  return sinceMs < (measured?.earliestMs ?? Infinity) ? exactly(sinceMs) : measured;
}

/** The first failed request is more exact than the metrics. Failures before a long pause belong to another fault. */
function refined(onset: Onset, failures: readonly LoggedFailure[]): Onset {
  const times = failures.map(({ beganMs }) => beganMs).sort((a, b) => a - b);
  const meanPauseMs = (times.at(-1)! - times[0]!) / times.length;
  const longMs = Math.max(LONG_PAUSE.leastMs, LONG_PAUSE.factor * meanPauseMs);
  const first = times
    .slice(0, -LONG_PAUSE.followers)
    .findLast((atMs, index) => index === 0 || atMs - times[index - 1]! > longMs);
  return first === undefined ? onset : exactly(first);
}

/** A short fault may have come just before. If most failures came after a lasting new log line, that line tells the onset. */
function byNewLine(
  onset: Onset,
  failures: readonly LoggedFailure[],
  lasting: LogTemplate | undefined,
): Onset {
  if (lasting === undefined || firstMsOf(lasting) <= onset.latestMs + LEAD_MS) return onset;
  const since = failures.filter(({ beganMs }) => beganMs >= onset.earliestMs);
  const later = since.filter(({ beganMs }) => beganMs >= firstMsOf(lasting) - CLOCK_SLACK_MS);
  return later.length > since.length / 2 ? exactly(firstMsOf(lasting)) : onset;
}

function rank(
  changes: readonly Observation[],
  others: readonly Observation[],
): Pick<Comparison, 'observations' | 'remedies' | 'missing'> {
  const excludesChanges = others.some(({ rulesOutChanges }) => rulesOutChanges);
  const [best] = changes;
  const likely = changes
    .slice(0, 2)
    .filter(
      ({ score }) => !excludesChanges && score >= Math.max(LIKELY_SCORE, RIVAL_SHARE * best!.score),
    );
  const further = changes
    .slice(likely.length > 0 ? 1 : 0, CHANGES_LIMIT)
    .filter(({ score }) => score >= Math.max(SHOWN_SCORE, best!.score / 5))
    .map((one) => (excludesChanges ? { ...one, score: one.score / 5 } : one));
  const facts = others.toSorted((a, b) => b.score - a.score);
  const ranked = [
    ...likely.slice(0, 1),
    ...[...further, ...facts].sort((a, b) => b.score - a.score),
  ];
  const offered = [...likely, ...facts].flatMap(({ remedy }) => remedy ?? []);
  const remedies = offered.filter(
    ({ command }, index) =>
      command === undefined || offered.findIndex((one) => one.command === command) === index,
  );
  return {
    observations: ranked.slice(0, OBSERVATIONS_LIMIT).map(({ text }) => text),
    remedies,
    missing: likely.find(({ remedy }) => remedy !== undefined)?.missing,
  };
}

/**
 * `symptoms` has the root cause, and then its consequences. Without `readings`, only changes are looked for, which needs
 * no other peer.
 */
export async function compare(
  symptoms: readonly [Symptom, ...Symptom[]],
  seen: Observations,
  { mayReadLogs, mayList = () => false, hidesValues = false }: Reader,
  readings: ComparisonReadings | undefined,
): Promise<Comparison> {
  const [root] = symptoms;
  const { namespace } = root;
  const starts: readonly Subject[] = [root, ...(root.workloads ?? [])];
  const neighbourhood = neighbourhoodOf(starts, seen, mayReadLogs);
  const { workloads } = neighbourhood;
  const coarse = onsetOf(symptoms);
  const visited = symptoms.find((one) => one.kind === 'Service' && one.onset === coarse && coarse);
  const failures = (visited && (await readings?.failures(visited, coarse!))) ?? [];
  const first = coarse && refined(coarse, failures);

  async function readLogs(workload: Neighbour) {
    // The last lines of a container that has crashed are quoted anyway.
    const isQuoted = workload.distance === 0 && root.log !== undefined && root.onset === undefined;
    if (first === undefined || isQuoted || !mayReadLogs(workload.namespace)) return [];
    const sample = await readings?.logsAround(workload, first.earliestMs - LEAD_MS);
    const hasPast =
      sample !== undefined && (sample.before.length > 0 || root.workedBefore === true);
    return hasPast ? [{ workload, sample, changes: compareLogs(sample) }] : [];
  }
  const [metrics, logs] = await Promise.all([
    workloads.length === 0
      ? undefined
      : readings?.metrics(workloads, first?.earliestMs ?? seen.nowMs),
    Promise.all(workloads.slice(0, LOGS_LIMIT).map(readLogs)).then((all) => all.flat()),
  ]);
  const lastingOf = ({ sample, changes }: (typeof logs)[number]): readonly LogTemplate[] =>
    changes.added.filter((template) => keepsComing(template, sample.readMs));
  const onset = first && byNewLine(first, failures, logs.flatMap(lastingOf)[0]);
  const troubled = logs.filter((log) => lastingOf(log).length > 0).map(({ workload }) => workload);

  const replicas = workloads
    .filter(({ distance }) => distance === 0)
    .flatMap((workload) =>
      workload.pods.flatMap((pod) =>
        metrics === undefined
          ? []
          : { ...metrics.requests(namespace, pod.metadata.name), pod, workload },
      ),
    );
  const isPartial = visited?.impact === 'degraded' && mayReadLogs(namespace);
  const limits = metrics === undefined ? [] : limitsReached(workloads, metrics);
  const failedPaths = isPartial
    ? failures.flatMap(({ path, beganMs }) => (beganMs >= onset!.earliestMs ? path : []))
    : [];
  const others = [
    // Beside a stopped replica, the others differ only by the work that they took over.
    ...(limits.some(({ isCause }) => isCause) ? [] : replicaDifference(replicas, failedPaths)),
    ...pathDifference(failedPaths),
    ...limits,
    ...logs.flatMap(({ workload, sample, changes }) =>
      logObservations(workload, sample, changes, closenessOf(workload.distance)),
    ),
  ];
  const lastLinesOf = ({ changes }: (typeof logs)[number]): readonly LogLine[] =>
    changes.added.slice(0, LOGS_LIMIT).map(({ lines }) => lines.at(-1)!);
  const changes = changesBefore({
    namespace,
    neighbourhood,
    troubled: neighbourhoodOf(troubled, seen, mayReadLogs),
    onset: onset ?? { earliestMs: seen.nowMs, latestMs: seen.nowMs },
    isOngoing: onset === undefined,
    others,
    newLines: logs.flatMap(lastLinesOf).map(({ text }) => text),
    causes: symptoms.flatMap(({ why, isUnexplained }) =>
      isUnexplained === true ? [] : (why ?? []),
    ),
    mayList: (resource, within) =>
      (root.dependsOn?.includes(resource.plural) ?? true) && mayList(resource, within),
    hidesValues,
    seen,
  });
  // Beside a known cause, only a change that may have brought it about is of interest.
  const isOpen = root.isUnexplained === true || root.log !== undefined;
  const shown = isOpen ? changes : changes.filter(({ score }) => score > LIKELY_SCORE);
  const own = logs.find(({ workload }) => workload.distance === 0);
  const isOfOnePod = root.rule === 'replica-stalled';
  return {
    ...rank(shown, isOfOnePod ? others.map((one) => ({ ...one, rulesOutChanges: true })) : others),
    hasCause: others.some(({ isCause }) => isCause),
    culprits: others.flatMap(({ isCause, about }) => (isCause === true ? (about ?? []) : [])),
    sinceMs:
      onset &&
      (onset.latestMs - onset.earliestMs > CLOCK_SLACK_MS
        ? (onset.earliestMs + onset.latestMs) / 2
        : onset.earliestMs),
    newLines: own && lastLinesOf(own),
  };
}
