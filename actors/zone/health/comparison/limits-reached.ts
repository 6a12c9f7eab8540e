// Which workloads have reached a limit since the onset of a fault: CPU, memory, processes or disk. Pure.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { quantityUnits } from '../../../values/quantity.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import { deleteRemedy, editRemedy } from '../symptoms/remedies.ts';
import { subjectOf } from '../symptoms/symptom.ts';
import { closenessOf, inputsOf, type Neighbour } from './neighbourhood.ts';
import { countText, type Observation } from './observation.ts';

const FULL_SHARE = 0.95;
const THROTTLED_SHARE = 0.5;
/** Fewer periods, of 100 ms, tell nothing. */
const PERIODS_LIMIT = 20;

/** What one container has counted since the onset, and has now. */
export interface ContainerReading {
  readonly cpuPeriods: number;
  readonly throttledPeriods: number;
  readonly oomKills: number;
  readonly refusedForks: number;
  readonly stoppedProcesses: number;
  readonly memoryBytes: number;
}

export interface LimitReadings {
  readonly container: (pod: Stored<'Pod'>, container: string) => ContainerReading;
  /** The share in use of a claim's space, or of a machine's fullest file system. 0 if unknown. */
  readonly fullness: (subject: Subject) => number;
}

interface Measured extends ContainerReading {
  readonly pod: Stored<'Pod'>;
  readonly spec: Container;
}

type Check = (
  workload: Subject,
  measured: readonly Measured[],
  readings: LimitReadings,
) => readonly Observation[];

const sum = (measured: readonly Measured[], field: keyof ContainerReading): number =>
  Math.round(measured.reduce((total, one) => total + one[field], 0));

const stopped: Check = (_workload, measured) =>
  measured
    .filter(({ stoppedProcesses }) => stoppedProcesses > 0)
    .slice(0, 1)
    .map(({ pod }) => ({
      text: `A signal has stopped the processes of pod ${pod.metadata.name} on ${pod.spec?.nodeName}`,
      score: 1.5,
      remedy: deleteRemedy('Replace that pod', 'Replace pod', subjectOf('Pod', pod)),
      rulesOutChanges: true,
      isCause: true,
    }));

const memory: Check = (workload, measured) => {
  const limitOf = ({ spec }: Measured): string | undefined => spec.resources?.limits?.['memory'];
  const worst =
    measured.find(({ oomKills }) => oomKills > 0) ??
    measured.find((one) => one.memoryBytes >= FULL_SHARE * quantityUnits(limitOf(one) ?? '1Ei'));
  if (worst === undefined) return [];
  const kills = sum(measured, 'oomKills');
  const limit = limitOf(worst);
  const killed =
    kills === 0 ? '' : `, and ${countText(kills, 'process was', 'processes were')} killed`;
  return [
    {
      text: `Since then ${workload.name} is ${limit === undefined ? 'out of memory' : `at its memory limit of ${limit}`}${killed}`,
      score: kills === 0 ? 0.5 : 0.85,
      remedy:
        kills > 0 && limit !== undefined
          ? editRemedy(`Raise the memory limit of ${workload.name}`, workload)
          : undefined,
      fields: /limits\.memory$/,
    },
  ];
};

const cpu: Check = (workload, measured) => {
  const worst = measured.find(
    ({ cpuPeriods, throttledPeriods }) =>
      cpuPeriods >= PERIODS_LIMIT && throttledPeriods >= THROTTLED_SHARE * cpuPeriods,
  );
  const limit = worst?.spec.resources?.limits?.['cpu'];
  if (worst === undefined || limit === undefined) return [];
  const percent = Math.min(100, Math.round((100 * worst.throttledPeriods) / worst.cpuPeriods));
  return [
    {
      text: `Since then ${workload.name} is throttled at its CPU limit of ${limit}, in ${percent} % of the periods in which it runs`,
      score: 0.75,
      remedy: editRemedy(`Raise the CPU limit of ${workload.name}`, workload),
      fields: /limits\.cpu$/,
    },
  ];
};

const processes: Check = (workload, measured) => {
  const refused = sum(measured, 'refusedForks');
  const text = `Since then ${workload.name} is at its limit of processes, and could not start ${refused} more`;
  return refused === 0 ? [] : [{ text, score: 0.85 }];
};

const disk: Check = ({ name, namespace }, measured, { fullness }) =>
  [
    ...measured
      .flatMap(({ pod }) => inputsOf(namespace, pod.spec))
      .filter(({ kind }) => kind === 'PersistentVolumeClaim'),
    ...measured.map(({ pod }) => ({ kind: 'Node', namespace: '', name: pod.spec?.nodeName ?? '' })),
  ]
    .filter((subject) => fullness(subject) >= FULL_SHARE)
    .slice(0, 1)
    .map((subject) => {
      const percent = `${Math.min(100, Math.round(100 * fullness(subject)))} % full`;
      return subject.kind === 'Node'
        ? {
            text: `A disk of the machine ${subject.name}, on which ${name} runs, is ${percent}`,
            score: 0.6,
          }
        : {
            text: `The claim ${subject.name} of ${name} is ${percent}`,
            score: 0.8,
            remedy: editRemedy('Delete data, or enlarge the claim', subject),
          };
    });

export function limitsReached(
  workloads: readonly Neighbour[],
  readings: LimitReadings,
): readonly Observation[] {
  return workloads.flatMap((workload) => {
    const { kind, namespace, name, pods, distance } = workload;
    const measured = pods.flatMap((pod) =>
      (pod.spec?.containers ?? []).map((spec) => ({
        ...readings.container(pod, spec.name),
        pod,
        spec,
      })),
    );
    const about = { kind, namespace, name };
    return [stopped, memory, cpu, processes, disk]
      .flatMap((check) => check(about, measured, readings))
      .map((one) => ({ ...one, about, score: one.score * closenessOf(distance) }));
  });
}
