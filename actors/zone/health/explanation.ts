// Turns a root cause into a finding: compares the times before and after, and looks up logs and the scheduler's verdicts.

import type { Clock } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type {
  Consequence,
  Evidence,
  Finding,
  Remedy,
  Subject,
} from '../../objects/health/finding.ts';
import { idOf } from './alert.ts';
import type { ComparisonReadings } from './comparison/comparison-readings.ts';
import { compare, type Comparison, type Reader } from './comparison/comparison.ts';
import { namesObject } from './comparison/observation.ts';
import { withLogCause } from './log-causes.ts';
import { lastLines, type LogReaders } from './log-evidence.ts';
import type { RootCause } from './root-causes.ts';
import { subjectText, type Observations, type Symptom, NEVER } from './symptoms/symptom.ts';

const CONSEQUENCES_LIMIT = 50;
const REMEDIES_LIMIT = 4;

export interface EvidenceSources extends LogReaders {
  readonly clock: Clock;
  readonly comparisons: ComparisonReadings;
  /** For each of a few nodes, why it refuses a pending pod. */
  readonly verdictsOn: (pod: Stored<'Pod'>) => readonly string[];
}

/** Each consequence, and then the workloads whose requests suffer, so that they are not called healthy. */
function affectsOf({ symptom, consequences }: RootCause): readonly Consequence[] {
  const effects = consequences.map(({ kind, namespace, name, title, headline, why }) => ({
    kind,
    namespace,
    name,
    text: headline ?? (why === undefined || kind === 'Service' ? title : `${title}: ${why}`),
  }));
  const workloads = [symptom, ...consequences]
    .flatMap((one) => one.workloads ?? [])
    .map((workload) => ({ ...workload, text: `${subjectText(workload)} serves these requests` }));
  return [...effects, ...workloads]
    .filter(
      (one, index, all) =>
        idOf(one) !== idOf(symptom) &&
        all.findIndex((other) => idOf(other) === idOf(one)) === index,
    )
    .slice(0, CONSEQUENCES_LIMIT);
}

/** The finding as far as the objects tell it. */
export const findingOf = (root: RootCause): Symptom => ({
  ...root.symptom,
  title: root.symptom.headline ?? root.symptom.title,
  impact: root.impact,
  affects: affectsOf(root),
});

/**
 * An undo is better than a workaround, if the cause names the changed or deleted object. It is better than an edit that
 * is left to the user, if it is one command or says what that object had before.
 */
function isUndoBetter(
  { edit }: Remedy,
  undo: Remedy,
  cause: string,
  missing: Subject | undefined,
): boolean {
  const { edit: changed } = undo;
  const showsValues = changed !== undefined && !['Secret', 'ConfigMap'].includes(changed.kind);
  if (missing !== undefined && cause.split(/[^\w-]+/).includes(missing.name)) return true;
  if (edit !== undefined && undo.request !== undefined) return true;
  if (!showsValues) return false;
  return namesObject(cause, changed) || (edit !== undefined && idOf(changed) === idOf(edit));
}

/** The remedy of a known cause usually comes first. */
export function remediesOf(
  { remedies, isUnexplained, why = '' }: Pick<Symptom, 'remedies' | 'isUnexplained' | 'why'>,
  { remedies: compared, hasCause, missing }: Pick<Comparison, 'remedies' | 'hasCause' | 'missing'>,
): readonly Remedy[] {
  if (hasCause) return compared.slice(0, 1);
  const [first, second] =
    isUnexplained === true
      ? [compared, remedies]
      : remedies[0] && compared[0] && isUndoBetter(remedies[0], compared[0], why, missing)
        ? [compared.slice(0, 1), remedies]
        : [remedies, compared.slice(0, 1)];
  const keyOf = ({ command, text }: Remedy): string => command ?? text;
  const further = second.filter((remedy) => !first.some((one) => keyOf(one) === keyOf(remedy)));
  return [...first, ...further].slice(0, Math.max(REMEDIES_LIMIT, remedies.length));
}

function withComparison(finding: Symptom, comparison: Comparison): Finding {
  const { observations, sinceMs, culprits = [] } = comparison;
  const { why, isUnexplained, onset, affects = [] } = finding;
  // The cause shares the verdict, so that no page calls it healthy.
  const further = culprits
    .filter(
      (one, index) =>
        ![finding, ...affects, ...culprits.slice(0, index)].some(
          (known) => idOf(known) === idOf(one),
        ),
    )
    .map(({ kind, namespace, name }) => ({
      kind,
      namespace,
      name,
      text: `${subjectText({ kind, namespace, name })} has the cause`,
    }));
  // How requests fail says less than what has changed.
  const isReplaced = onset !== undefined && observations.length > 0;
  const unknown = why === undefined ? 'the cause is unknown' : `${why}; the cause is unknown`;
  return {
    ...finding,
    why:
      isUnexplained !== true
        ? why
        : isReplaced
          ? undefined
          : observations.length > 0
            ? why
            : unknown,
    observations,
    affects: [...affects, ...further],
    remedies: remediesOf(finding, comparison),
    sinceMs: observations.length > 0 ? (sinceMs ?? finding.sinceMs) : (finding.sinceMs ?? sinceMs),
  };
}

const NO_COMPARISON: Comparison = {
  observations: [],
  remedies: [],
  hasCause: false,
  sinceMs: undefined,
  newLines: undefined,
};

const isMeasured = ({ symptom, consequences }: RootCause): boolean =>
  symptom.namespace !== '' &&
  (symptom.log !== undefined || [symptom, ...consequences].some(({ onset }) => onset));

/** Whether its explanation needs logs, metrics or the scheduler's verdicts. */
export const needsLookup = (root: RootCause): boolean =>
  isMeasured(root) || root.symptom.pendingPod !== undefined;

export async function explain(
  root: RootCause,
  sources: EvidenceSources,
  reader: Reader,
  seen: Observations,
): Promise<Finding> {
  const finding = findingOf(root);
  const { log, pendingPod, namespace, impact, normalUntilMs = 0, workedBefore } = finding;
  const readsLog = log !== undefined && reader.mayReadLogs(namespace);
  const isHarmless = impact === 'note' || (impact === 'risk' && finding.afterMs === NEVER);
  // A command that waits for a rollout asks often, about pods that are only starting.
  const isCompared = normalUntilMs <= seen.nowMs && (!isHarmless || finding.onset !== undefined);
  const [comparison, last] = await Promise.all([
    isCompared
      ? compare(
          [root.symptom, ...root.consequences],
          seen,
          reader,
          isMeasured(root) ? sources.comparisons : undefined,
        )
      : NO_COMPARISON,
    readsLog ? lastLines(log, sources, sources.clock) : undefined,
  ]);
  // An error that was logged while the requests succeeded is not why they fail.
  const added =
    workedBefore === true ? comparison.newLines?.map(({ text }) => text).toReversed() : undefined;
  const suspected = readsLog ? (added ?? last) : undefined;
  const found: readonly Evidence[] = [
    { label: 'Last log lines', lines: added === undefined ? (last ?? []) : [] },
    {
      label: 'Log',
      lines:
        readsLog && suspected === undefined ? ['Its machine did not send the log in time.'] : [],
    },
    { label: 'Machines', lines: pendingPod ? sources.verdictsOn(pendingPod) : [] },
  ];
  return {
    ...withComparison(suspected ? withLogCause(finding, suspected, seen) : finding, comparison),
    evidence: [...(finding.evidence ?? []), ...found.filter(({ lines }) => lines.length > 0)],
  };
}
