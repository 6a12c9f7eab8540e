// Container resource usage, under cAdvisor's metric names. Pure.

import type { Stored } from '../../../../kinds/kinds.ts';
import type { Labels, MetricFamily, Sample } from '../peer/metric-family.ts';
import type { LimitCounters } from '../../../../objects/containers/limit-counters.ts';

/** What a driver measures of a running container. */
export interface MeasuredContainer extends Partial<LimitCounters> {
  readonly podUid: string;
  readonly name: string;
  readonly cpuMs: number;
  readonly memoryBytes: number;
  readonly diskBytes?: number;
  readonly pids?: number;
}

/** What a driver measures of a pod's network interface. */
export interface MeasuredPodNetwork {
  readonly podUid: string;
  readonly receivedBytes: number;
  readonly transmittedBytes: number;
}

export function podNetworkSeries(
  measured: readonly MeasuredPodNetwork[],
  pods: readonly Stored<'Pod'>[],
): readonly MetricFamily[] {
  const byUid = new Map(pods.map(({ metadata }) => [metadata.uid, metadata]));
  const family = (
    direction: string,
    help: string,
    field: 'receivedBytes' | 'transmittedBytes',
  ): MetricFamily => ({
    name: `container_network_${direction}_bytes_total`,
    help,
    type: 'counter',
    samples: measured.flatMap((one): readonly Sample[] => {
      const { namespace = '', name } = byUid.get(one.podUid) ?? {};
      if (name === undefined) return [];
      return [{ labels: { namespace, pod: name, interface: 'eth0' }, value: one[field] }];
    }),
  });
  return [
    family('receive', 'Bytes that the pod has received.', 'receivedBytes'),
    family('transmit', 'Bytes that the pod has sent.', 'transmittedBytes'),
  ];
}

export function containerSeries(
  measured: readonly MeasuredContainer[],
  pods: readonly Stored<'Pod'>[],
): readonly MetricFamily[] {
  const byUid = new Map(pods.map((pod) => [pod.metadata.uid, pod]));
  const known = measured.flatMap((container): readonly (readonly [Labels, MeasuredContainer])[] => {
    const pod = byUid.get(container.podUid);
    if (pod === undefined) return [];
    const { namespace, name } = pod.metadata;
    const { containers = [], initContainers = [] } = pod.spec ?? {};
    const image = [...containers, ...initContainers].find(
      (one) => one.name === container.name,
    )?.image;
    const labels = { namespace, pod: name, container: container.name, image: image ?? '' };
    return [[labels, container]];
  });
  const family = (
    name: string,
    help: string,
    type: MetricFamily['type'],
    valueOf: (container: MeasuredContainer) => number | undefined,
    more: Labels = {},
  ): MetricFamily => ({
    name: `container_${name}`,
    help,
    type,
    samples: known.flatMap(([labels, container]): readonly Sample[] => {
      const value = valueOf(container);
      return value === undefined ? [] : [{ labels: { ...labels, ...more }, value }];
    }),
  });
  return [
    family('cpu_usage_seconds_total', 'CPU time.', 'counter', ({ cpuMs }) => cpuMs / 1_000, {
      cpu: 'total',
    }),
    family(
      'memory_working_set_bytes',
      'Memory in use, without reclaimable cache.',
      'gauge',
      ({ memoryBytes }) => memoryBytes,
    ),
    family(
      'fs_usage_bytes',
      'Bytes that the container has written outside its volumes.',
      'gauge',
      ({ diskBytes }) => diskBytes,
    ),
    family('processes', 'Processes of the container.', 'gauge', (one) => one.processes ?? one.pids),
    family(
      'cpu_cfs_periods_total',
      'Periods in which it ran under a CPU limit.',
      'counter',
      (one) => (one.cpuPeriods === 0 ? undefined : one.cpuPeriods),
    ),
    family(
      'cpu_cfs_throttled_periods_total',
      'Periods in which it reached its CPU limit.',
      'counter',
      (one) => (one.cpuPeriods === 0 ? undefined : one.throttledPeriods),
    ),
    family(
      'tasks_state',
      'Processes in this state.',
      'gauge',
      (one) => one.stoppedProcesses || undefined,
      { state: 'stopped' },
    ),
    family(
      'oom_events_total',
      'Processes killed for lack of memory.',
      'counter',
      (one) => one.oomKills,
    ),
    family(
      'refused_forks_total',
      'Processes and threads that a limit on their number refused.',
      'counter',
      (one) => (one.refusedForks === 0 ? undefined : one.refusedForks),
    ),
  ];
}
