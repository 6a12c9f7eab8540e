// Metrics about this node's Pod objects, under the names of kube-state-metrics. Only a pod's own node exports them.
// Pure.

import type { Container, ContainerStatus } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../../kinds/kinds.ts';
import { findCondition } from '../../../../kinds/meta/conditions.ts';
import { controllerOf, parseTimestamp } from '../../../../kinds/meta/meta.ts';
import { lastingContainers } from '../../../../kinds/pod/lasting-containers.ts';
import { quantityMillis, quantityUnits } from '../../../../values/quantity.ts';
import type { Labels, MetricFamily, Sample } from '../peer/metric-family.ts';

const PHASES = ['Pending', 'Running', 'Succeeded', 'Failed', 'Unknown'];

const flag = (isSo: boolean): number => (isSo ? 1 : 0);

interface ExportedPod {
  readonly pod: Stored<'Pod'>;
  readonly labels: Labels;
}

interface ExportedContainer {
  readonly labels: Labels;
  readonly spec: Container;
  readonly status: ContainerStatus | undefined;
}

const told = (pod: Stored<'Pod'>): ExportedPod => {
  const { namespace, name, uid } = pod.metadata;
  return { pod, labels: { namespace, pod: name, uid } };
};

const containersOf = ({ pod, labels }: ExportedPod): readonly ExportedContainer[] => {
  const statuses = [
    ...(pod.status?.containerStatuses ?? []),
    ...(pod.status?.initContainerStatuses ?? []),
  ];
  return lastingContainers(pod.spec).map((spec) => ({
    labels: { ...labels, container: spec.name },
    spec,
    status: statuses.find(({ name }) => name === spec.name),
  }));
};

type Unit = 'core' | 'byte' | 'integer';

/** As kube-state-metrics names them. */
export function amountsAsSamples(
  amounts: Readonly<Record<string, string>> | undefined,
  labels: Labels,
): readonly Sample[] {
  return Object.entries(amounts ?? {}).map(([name, amount]) => {
    const resource = name.replace(/[^a-zA-Z0-9]/g, '_');
    const isBytes = /^(memory|ephemeral-storage|hugepages-.*)$/.test(name);
    const unit: Unit = name === 'cpu' ? 'core' : isBytes ? 'byte' : 'integer';
    const value = unit === 'core' ? quantityMillis(amount) / 1_000 : quantityUnits(amount);
    return { labels: { ...labels, resource, unit }, value };
  });
}

const ofPods: readonly (readonly [string, string, (told: ExportedPod) => readonly Sample[]])[] = [
  [
    'kube_pod_info',
    'Information about the pod, its addresses and its creator; always 1.',
    ({ pod, labels }) => {
      const owner = controllerOf(pod);
      const { podIP = '', hostIP = '' } = pod.status ?? {};
      const made = { created_by_kind: owner?.kind ?? '', created_by_name: owner?.name ?? '' };
      const node = pod.spec?.nodeName ?? '';
      return [{ labels: { ...labels, node, pod_ip: podIP, host_ip: hostIP, ...made }, value: 1 }];
    },
  ],
  [
    'kube_pod_owner',
    'The controller of the pod; always 1.',
    ({ pod, labels }) => {
      const { kind = '<none>', name = '<none>' } = controllerOf(pod) ?? {};
      const owner = { owner_kind: kind, owner_name: name };
      return [{ labels: { ...labels, ...owner, owner_is_controller: 'true' }, value: 1 }];
    },
  ],
  [
    'kube_pod_status_phase',
    'Whether the pod is in this phase.',
    ({ pod, labels }) =>
      PHASES.map((phase) => ({
        labels: { ...labels, phase },
        value: flag((pod.status?.phase ?? 'Pending') === phase),
      })),
  ],
  [
    'kube_pod_status_ready',
    'Whether the condition Ready has this value.',
    ({ pod, labels }) => {
      const ready = findCondition(pod.status?.conditions, 'Ready')?.status ?? 'Unknown';
      return ['True', 'False', 'Unknown'].map((status) => ({
        labels: { ...labels, condition: status.toLowerCase() },
        value: flag(ready === status),
      }));
    },
  ],
  [
    'kube_pod_start_time',
    'Start time of the pod, since the Unix epoch.',
    ({ pod, labels }) => {
      const startedMs = parseTimestamp(pod.status?.startTime);
      return startedMs === undefined ? [] : [{ labels, value: startedMs / 1_000 }];
    },
  ],
];

type OfContainer = readonly [
  name: string,
  help: string,
  type: 'counter' | 'gauge',
  samples: (container: ExportedContainer) => readonly Sample[],
];

const withStatus =
  (samples: (labels: Labels, status: ContainerStatus) => readonly Sample[]) =>
  ({ labels, status }: ExportedContainer): readonly Sample[] =>
    status === undefined ? [] : samples(labels, status);

const reason = (labels: Labels, value: string | undefined): readonly Sample[] =>
  value === undefined ? [] : [{ labels: { ...labels, reason: value }, value: 1 }];

const ofContainers: readonly OfContainer[] = [
  [
    'kube_pod_container_info',
    'The image of the container; always 1.',
    'gauge',
    // Processes have no image.
    withStatus(
      (labels, { image = '', imageID = '', containerID = '' }: Partial<ContainerStatus>) => [
        { labels: { ...labels, image, image_id: imageID, container_id: containerID }, value: 1 },
      ],
    ),
  ],
  [
    'kube_pod_container_status_restarts_total',
    'Restarts of the container.',
    'counter',
    withStatus((labels, { restartCount }) => [{ labels, value: restartCount }]),
  ],
  [
    'kube_pod_container_status_ready',
    'Whether the container is ready.',
    'gauge',
    withStatus((labels, { ready }) => [{ labels, value: flag(ready) }]),
  ],
  [
    'kube_pod_container_status_running',
    'Whether the container is running.',
    'gauge',
    withStatus((labels, { state }) => [{ labels, value: flag(state?.running !== undefined) }]),
  ],
  [
    'kube_pod_container_status_waiting_reason',
    'Why the container is waiting.',
    'gauge',
    withStatus((labels, { state }) => reason(labels, state?.waiting?.reason)),
  ],
  [
    'kube_pod_container_status_terminated_reason',
    'Why the container terminated.',
    'gauge',
    withStatus((labels, { state }) => reason(labels, state?.terminated?.reason)),
  ],
  [
    'kube_pod_container_status_last_terminated_reason',
    'Why the container last terminated, such as OOMKilled.',
    'gauge',
    withStatus((labels, { lastState }) => reason(labels, lastState?.terminated?.reason)),
  ],
  [
    'kube_pod_container_resource_requests',
    'Resource requests of the container.',
    'gauge',
    ({ labels, spec }) => amountsAsSamples(spec.resources?.requests, labels),
  ],
  [
    'kube_pod_container_resource_limits',
    'Resource limits of the container.',
    'gauge',
    ({ labels, spec }) => amountsAsSamples(spec.resources?.limits, labels),
  ],
];

export function podSeries(pods: readonly Stored<'Pod'>[]): readonly MetricFamily[] {
  const all = pods.map(told);
  const containers = all.flatMap(containersOf);
  return [
    ...ofPods.map(([name, help, samples]): MetricFamily => ({
      name,
      help,
      type: 'gauge',
      samples: all.flatMap(samples),
    })),
    ...ofContainers.map(([name, help, type, samples]): MetricFamily => ({
      name,
      help,
      type,
      samples: containers.flatMap(samples),
    })),
  ];
}
