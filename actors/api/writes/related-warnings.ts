// Warns of a write that, together with other objects, will not do what its author expects. Kubernetes has no such warnings. Pure.

import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { lastingContainers } from '../../kinds/pod/lasting-containers.ts';
import { shareOf } from '../../kinds/values/int-or-percent.ts';
import { matchesLabels, selectorOf, selectorOfLabels } from '../../kinds/values/label-selectors.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { exclusiveRuleOf } from '../../objects/replication/rollout-deadlock.ts';
import { autoscalerOf } from './autoscaled-replicas.ts';
import { isLoneWriter, loneWriterText } from '../../kinds/apps/lone-writer.ts';

type Warnings = readonly string[];
type Workload = Stored<'Deployment' | 'StatefulSet'>;
type Config = Stored<'ConfigMap' | 'Secret'>;

/** A warning names at most this many workloads. */
const NAMES_LIMIT = 5;

function autoscalerWarnings(
  view: ObjectView,
  kind: KindId,
  next: Workload,
  old: Workload | undefined,
): Warnings {
  const from = old?.spec?.replicas;
  const to = next.spec?.replicas;
  const autoscaler =
    old === undefined || from === to || to === 0 ? undefined : autoscalerOf(view, kind, next);
  if (autoscaler === undefined) return [];
  return [
    `spec.replicas: this changes the number of pods from ${from} to ${to}, although the HorizontalPodAutoscaler ${autoscaler} manages it; remove the field from the manifest`,
  ];
}

function targetWarnings(
  view: ObjectView,
  { metadata, spec }: Stored<'HorizontalPodAutoscaler'>,
): Warnings {
  const { kind, name = '' } = spec?.scaleTargetRef ?? {};
  const target = kind === 'Deployment' ? view.get(kind, metadata.namespace, name) : undefined;
  if (target === undefined || !isLoneWriter(target)) return [];
  return [`spec.scaleTargetRef: ${name} will not be scaled: ${loneWriterText(target)}`];
}

function rolloutWarnings(view: ObjectView, deployment: Stored<'Deployment'>): Warnings {
  const rule = exclusiveRuleOf(deployment);
  if (rule === undefined) return [];
  const { replicas = 1, template } = deployment.spec!;
  const selector = selectorOfLabels(template.spec?.nodeSelector) ?? [];
  const nodes = view
    .list('Node')
    .filter(({ metadata }) => matchesLabels(selector, metadata.labels));
  if (nodes.length === 0 || nodes.length > replicas) return [];
  return [
    `spec.strategy: an update will never finish, because the ${rule} leaves no node for a new pod beside the old ones; use maxSurge 0 and maxUnavailable 1`,
  ];
}

function budgetWarnings(
  view: ObjectView,
  { metadata, spec = {} }: Stored<'PodDisruptionBudget'>,
): Warnings {
  const selector = selectorOf(spec.selector);
  const total = [
    ...view.list('Deployment', metadata.namespace),
    ...view.list('StatefulSet', metadata.namespace),
  ]
    .filter((one) => matchesLabels(selector, one.spec?.template.metadata?.labels))
    .reduce((sum, one) => sum + (one.spec?.replicas ?? 1), 0);
  const { minAvailable, maxUnavailable } = spec;
  const allowed =
    maxUnavailable === undefined
      ? total - shareOf(minAvailable ?? 0, total, Math.ceil)
      : shareOf(maxUnavailable, total, Math.ceil);
  if (total === 0 || allowed > 0) return [];
  return [
    `with ${total} replicas this budget never allows an eviction, so their nodes cannot be drained; add a replica, or use maxUnavailable 1`,
  ];
}

function selectorWarnings(view: ObjectView, { spec }: Stored<'Pod'>): Warnings {
  const node = view.get('Node', '', spec?.nodeName ?? '');
  if (
    node === undefined ||
    matchesLabels(selectorOfLabels(spec?.nodeSelector) ?? [], node.metadata.labels)
  )
    return [];
  return [
    `spec.nodeSelector: ${node.metadata.name} does not match it, but the pod runs there because of spec.nodeName`,
  ];
}

/** Whether a container reads one of these keys only when it starts: as a variable, or through a subPath. */
function readsAtStart(
  spec: PodSpec,
  container: Container,
  kind: KindId,
  name: string,
  keys: ReadonlySet<string>,
): boolean {
  const isSecret = kind === 'Secret';
  const { env = [], envFrom = [], volumeMounts = [] } = container;
  const mountsChangedKey = ({ name: volume, subPath }: (typeof volumeMounts)[number]): boolean => {
    const { secret, configMap } = spec.volumes?.find((one) => one.name === volume) ?? {};
    const key = (secret ?? configMap)?.items?.find(({ path }) => path === subPath)?.key ?? subPath;
    return (isSecret ? secret?.secretName : configMap?.name) === name && keys.has(key ?? '');
  };
  return (
    envFrom.some(
      ({ secretRef, configMapRef }) => (isSecret ? secretRef : configMapRef)?.name === name,
    ) ||
    env
      .map(({ valueFrom }) => (isSecret ? valueFrom?.secretKeyRef : valueFrom?.configMapKeyRef))
      .some((ref) => ref?.name === name && keys.has(ref.key)) ||
    volumeMounts.some(mountsChangedKey)
  );
}

function staleValueWarnings(
  view: ObjectView,
  kind: KindId,
  next: Config,
  old: Config | undefined,
): Warnings {
  if (old === undefined) return [];
  const { name, namespace } = next.metadata;
  const keys = new Set(
    Object.keys({ ...old.data, ...next.data }).filter(
      (key) => old.data?.[key] !== next.data?.[key],
    ),
  );
  if (keys.size === 0) return [];
  const readers = (['Deployment', 'StatefulSet', 'DaemonSet'] as const).flatMap((workload) =>
    view
      .list(workload, namespace)
      .filter(({ spec: { template: { spec } = {} } = {} }) =>
        lastingContainers(spec).some((container) =>
          readsAtStart(spec!, container, kind, name, keys),
        ),
      )
      .map(({ metadata }) => `${workload.toLowerCase()}/${metadata.name}`),
  );
  if (readers.length === 0) return [];
  const named = readers.slice(0, NAMES_LIMIT).join(' ');
  return [
    `running containers keep the old values in their variables and subPath mounts; unless their pods are replaced anyway, run: kubectl rollout restart -n ${namespace} ${named}`,
  ];
}

/** `old` is undefined for a new object. */
export function relatedWarnings(
  view: ObjectView,
  kind: KindId,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): Warnings {
  switch (kind) {
    case 'Deployment':
      return rolloutWarnings(view, next as Stored<'Deployment'>).concat(
        autoscalerWarnings(view, kind, next as Workload, old as Workload),
      );
    case 'StatefulSet':
      return autoscalerWarnings(view, kind, next as Workload, old as Workload);
    case 'HorizontalPodAutoscaler':
      return targetWarnings(view, next as Stored<'HorizontalPodAutoscaler'>);
    case 'PodDisruptionBudget':
      return budgetWarnings(view, next as Stored<'PodDisruptionBudget'>);
    case 'Pod':
      return old === undefined ? selectorWarnings(view, next as Stored<'Pod'>) : [];
    case 'ConfigMap':
    case 'Secret':
      return staleValueWarnings(view, kind, next as Config, old as Config);
    default:
      return [];
  }
}
