// Metrics about workloads, claims and autoscalers, under the names of kube-state-metrics. One peer exports them for the
// zone.

import type { Pace } from '../../../../../runtime/index.ts';
import type { KindName, Stored } from '../../../../kinds/kinds.ts';
import { quantityUnits } from '../../../../values/quantity.ts';
import type { ObjectView } from '../../../../objects/objects.ts';
import type { Labels, MetricFamily, Sample } from '../peer/metric-family.ts';

/**
 * The maximum number of objects per kind. Further objects are left out, because one peer has to store all their series.
 */
const OBJECTS_LIMIT = 2_000;

type Told<K extends KindName> = readonly [
  name: string,
  help: string,
  read: (object: Stored<K>) => number | undefined | readonly Sample[],
];

/** The label that names the object, and the metrics exported for it. */
interface ExportedKind<K extends KindName> {
  readonly kind: K;
  readonly label: string;
  readonly series: readonly Told<K>[];
}

const told = <K extends KindName>(
  kind: K,
  label: string,
  series: readonly Told<K>[],
): ExportedKind<K> => ({ kind, label, series });

const phases = (all: readonly string[], present: string | undefined): readonly Sample[] =>
  all.map((phase) => ({ labels: { phase }, value: phase === present ? 1 : 0 }));

const deployments = told('Deployment', 'deployment', [
  ['spec_replicas', 'Desired pods.', ({ spec }) => spec?.replicas],
  ['status_replicas', 'Pods.', ({ status }) => status?.replicas ?? 0],
  ['status_replicas_available', 'Available pods.', ({ status }) => status?.availableReplicas ?? 0],
  [
    'status_replicas_updated',
    'Pods with the current template.',
    ({ status }) => status?.updatedReplicas ?? 0,
  ],
  [
    'metadata_generation',
    'Generation of the desired state.',
    ({ metadata }) => metadata.generation,
  ],
  [
    'status_observed_generation',
    'Generation observed by the controller.',
    ({ status }) => status?.observedGeneration,
  ],
]);

const statefulSets = told('StatefulSet', 'statefulset', [
  ['replicas', 'Desired pods.', ({ spec }) => spec?.replicas],
  ['status_replicas', 'Pods.', ({ status }) => status?.replicas ?? 0],
  ['status_replicas_ready', 'Pods that are ready.', ({ status }) => status?.readyReplicas ?? 0],
  [
    'status_replicas_updated',
    'Pods with the current template.',
    ({ status }) => status?.updatedReplicas ?? 0,
  ],
]);

const daemonSets = told('DaemonSet', 'daemonset', [
  [
    'status_desired_number_scheduled',
    'Nodes that should run a pod.',
    ({ status }) => status?.desiredNumberScheduled,
  ],
  [
    'status_current_number_scheduled',
    'Nodes that should run a pod and do.',
    ({ status }) => status?.currentNumberScheduled,
  ],
  ['status_number_ready', 'Nodes whose pod is ready.', ({ status }) => status?.numberReady],
  [
    'status_number_unavailable',
    'Nodes without an available pod.',
    ({ status }) => status?.numberUnavailable ?? 0,
  ],
]);

const jobs = told('Job', 'job_name', [
  ['status_active', 'Active pods.', ({ status }) => status?.active ?? 0],
  ['status_succeeded', 'Pods that succeeded.', ({ status }) => status?.succeeded ?? 0],
  ['status_failed', 'Pods that failed.', ({ status }) => status?.failed ?? 0],
]);

const autoscalers = told('HorizontalPodAutoscaler', 'horizontalpodautoscaler', [
  ['spec_min_replicas', 'Minimum number of pods.', ({ spec }) => spec?.minReplicas ?? 1],
  ['spec_max_replicas', 'Maximum number of pods.', ({ spec }) => spec?.maxReplicas],
  ['status_current_replicas', 'Pods.', ({ status }) => status?.currentReplicas ?? 0],
  ['status_desired_replicas', 'Desired pods.', ({ status }) => status?.desiredReplicas],
]);

const claims = told('PersistentVolumeClaim', 'persistentvolumeclaim', [
  [
    'status_phase',
    'Whether the claim is in this phase.',
    ({ status }) => phases(['Pending', 'Bound', 'Lost'], status?.phase),
  ],
  [
    'resource_requests_storage_bytes',
    'Storage requested by the claim.',
    ({ spec }) => quantityUnits(spec?.resources?.requests?.['storage']),
  ],
]);

async function* seriesOf<K extends KindName>(
  view: Pick<ObjectView, 'parsed' | 'texts'>,
  { kind, label, series }: ExportedKind<K>,
  pace: Pace,
): AsyncGenerator<MetricFamily> {
  const prefix = label === 'job_name' ? 'job' : label;
  const objects: Stored<K>[] = [];
  for (const text of view.texts(kind, '', OBJECTS_LIMIT)) {
    await pace.rest();
    objects.push(view.parsed<K>(text));
  }
  const labelsOf = ({ metadata }: Stored<K>): Labels => ({
    namespace: metadata.namespace ?? '',
    [label]: metadata.name,
  });
  for (const [name, help, read] of series) {
    const samples = objects.flatMap((object): readonly Sample[] => {
      const reading = read(object);
      const labels = labelsOf(object);
      if (reading === undefined) return [];
      if (typeof reading === 'number') return [{ labels, value: reading }];
      return reading.map((sample) => ({ ...sample, labels: { ...labels, ...sample.labels } }));
    });
    if (samples.length > 0) yield { name: `kube_${prefix}_${name}`, help, type: 'gauge', samples };
  }
}

/** Each family is computed when it is read. */
export async function* zoneSeries(
  view: Pick<ObjectView, 'parsed' | 'texts'>,
  pace: Pace,
): AsyncGenerator<MetricFamily> {
  yield* seriesOf(view, deployments, pace);
  yield* seriesOf(view, statefulSets, pace);
  yield* seriesOf(view, daemonSets, pace);
  yield* seriesOf(view, jobs, pace);
  yield* seriesOf(view, autoscalers, pace);
  yield* seriesOf(view, claims, pace);
}
