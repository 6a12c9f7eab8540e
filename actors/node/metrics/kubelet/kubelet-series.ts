// The metrics of the kubelet's pages /metrics, /metrics/resource and /metrics/cadvisor. Pure.

import { containerSeries } from '../telemetry/exporters/container-series.ts';
import { single } from '../telemetry/peer/metric-family.ts';
import type { Labels, MetricFamily, Sample } from '../telemetry/peer/metric-family.ts';
import { runningPods, workingSetOf } from './node-sample.ts';
import type { NodeSample, RunningPod, StartedContainer } from './node-sample.ts';

interface Usage {
  readonly labels: Labels;
  readonly cpuMs: number;
  readonly memoryBytes: number;
}

const podLabels = ({ pod: { metadata } }: RunningPod): Labels => ({
  namespace: metadata.namespace,
  pod: metadata.name,
});

const labelledContainers = (sample: NodeSample): readonly (Usage & StartedContainer)[] =>
  runningPods(sample).flatMap((pod) =>
    pod.containers.map((one) => ({ ...one, labels: { container: one.name, ...podLabels(pod) } })),
  );

const startTimes = (sample: NodeSample): MetricFamily => ({
  name: 'container_start_time_seconds',
  help: 'When the container started, in Unix time.',
  type: 'gauge',
  samples: labelledContainers(sample).map(({ labels, startedAtMs }) => ({
    labels,
    value: startedAtMs / 1_000,
  })),
});

/** metrics-server computes rates from the timestamps. */
export function resourceSeries(sample: NodeSample): readonly MetricFamily[] {
  const { machine, atMs: timestampMs } = sample;
  const usageOf = (subject: string, all: readonly Usage[]): readonly MetricFamily[] => {
    const samples = (valueOf: (usage: Usage) => number): readonly Sample[] =>
      all.map((usage) => ({ labels: usage.labels, value: valueOf(usage), timestampMs }));
    return [
      {
        name: `${subject}_cpu_usage_seconds_total`,
        help: `CPU time of the ${subject}.`,
        type: 'counter',
        samples: samples(({ cpuMs }) => cpuMs / 1_000),
      },
      {
        name: `${subject}_memory_working_set_bytes`,
        help: `Memory that the ${subject} uses, without reclaimable cache.`,
        type: 'gauge',
        samples: samples(({ memoryBytes }) => memoryBytes),
      },
    ];
  };
  return [
    ...usageOf('container', labelledContainers(sample)),
    startTimes(sample),
    ...usageOf('node', [{ labels: {}, cpuMs: machine.cpuMs, memoryBytes: workingSetOf(machine) }]),
    ...usageOf(
      'pod',
      runningPods(sample).map((pod) => ({ ...pod, labels: podLabels(pod) })),
    ),
  ];
}

export const cadvisorSeries = (sample: NodeSample): readonly MetricFamily[] => [
  ...containerSeries(sample.containers, sample.pods),
  startTimes(sample),
  single('gauge', 'machine_cpu_cores', 'Logical CPU cores.', sample.cores),
  single('gauge', 'machine_memory_bytes', 'Installed memory.', sample.machine.memoryBytes),
];

export const kubeletSeries = (sample: NodeSample): readonly MetricFamily[] => [
  {
    name: 'kubelet_node_name',
    help: 'The name of the node; always 1.',
    type: 'gauge',
    samples: [{ labels: { node: sample.node }, value: 1 }],
  },
  single(
    'gauge',
    'kubelet_running_pods',
    'Pods with a running container.',
    runningPods(sample).length,
  ),
  {
    name: 'kubelet_running_containers',
    help: 'Running containers.',
    type: 'gauge',
    samples: [{ labels: { container_state: 'running' }, value: sample.containers.length }],
  },
];
