// One measurement of a node and its containers, joined with their pods, from which the kubelet's pages are printed. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import type { MachineState } from '../../../objects/containers/machine-state.ts';
import type { MeasuredContainer } from '../telemetry/exporters/container-series.ts';

export interface StartedContainer extends MeasuredContainer {
  /** Milliseconds since the Unix epoch. */
  readonly startedAtMs: number;
}

export interface NodeSample {
  readonly node: string;
  /** Milliseconds since the Unix epoch. */
  readonly atMs: number;
  readonly bootedAtMs: number;
  readonly cores: number;
  readonly machine: MachineState;
  /** The running containers. */
  readonly containers: readonly StartedContainer[];
  readonly pods: readonly Stored<'Pod'>[];
}

export interface RunningPod {
  readonly pod: Stored<'Pod'>;
  readonly containers: readonly StartedContainer[];
  /** The sums of its running containers. */
  readonly cpuMs: number;
  readonly memoryBytes: number;
}

export const runningPods = (sample: NodeSample): readonly RunningPod[] =>
  sample.pods.flatMap((pod) => {
    const containers = sample.containers.filter(({ podUid }) => podUid === pod.metadata.uid);
    const sum = (field: 'cpuMs' | 'memoryBytes'): number =>
      containers.reduce((total, container) => total + container[field], 0);
    return containers.length === 0
      ? []
      : [{ pod, containers, cpuMs: sum('cpuMs'), memoryBytes: sum('memoryBytes') }];
  });

export const workingSetOf = ({ memoryBytes, memoryAvailableBytes }: MachineState): number =>
  memoryBytes - memoryAvailableBytes;
