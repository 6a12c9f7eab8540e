// Decides whether the scopes of a ResourceQuota select an object. Pure.

import type {
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  ScopedResourceSelectorRequirement,
} from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { qosClassOf } from '../../kinds/pod/pod-status.ts';

type Scope = Pick<ScopedResourceSelectorRequirement, 'values'> & {
  readonly scopeName: string;
  readonly operator: string;
};

/** Whether the quota applies to this object. A quota with scopes applies only to pods, or only to claims. */
export function isScoped({ spec }: Readonly<ResourceQuota>, object: KubernetesObject): boolean {
  const named = (spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' }));
  return [...named, ...(spec?.scopeSelector?.matchExpressions ?? [])].every((scope) =>
    object.kind === 'Pod'
      ? isPodInScope(scope, object as Pod)
      : object.kind === 'PersistentVolumeClaim' &&
        scope.scopeName === 'VolumeAttributesClass' &&
        selects(scope, attributesClassesOf(object as PersistentVolumeClaim)),
  );
}

function isPodInScope(scope: Scope, pod: Pod): boolean {
  switch (scope.scopeName) {
    case 'BestEffort':
      return qosClassOf(pod) === 'BestEffort';
    case 'NotBestEffort':
      return qosClassOf(pod) !== 'BestEffort';
    case 'Terminating':
      return pod.spec?.activeDeadlineSeconds !== undefined;
    case 'NotTerminating':
      return pod.spec?.activeDeadlineSeconds === undefined;
    case 'PriorityClass':
      return selects(scope, [pod.spec?.priorityClassName]);
    case 'CrossNamespacePodAffinity':
      return hasCrossNamespaceAffinity(pod);
    default:
      return false;
  }
}

/** Whether the selector matches any of these class names, or their absence. */
function selects(
  { operator, values = [] }: Scope,
  given: readonly (string | undefined)[],
): boolean {
  const names = given.filter((name) => (name ?? '') !== '') as readonly string[];
  if (names.length === 0) return operator === 'DoesNotExist' || operator === 'NotIn';
  if (operator === 'Exists' || operator === 'DoesNotExist') return operator === 'Exists';
  return names.some((name) => values.includes(name) === (operator === 'In'));
}

/** While its volume is modified, a claim counts for both the old and the new class. */
const attributesClassesOf = ({
  spec,
  status,
}: PersistentVolumeClaim): readonly (string | undefined)[] => [
  spec?.volumeAttributesClassName,
  status?.currentVolumeAttributesClassName,
  status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
];

const hasCrossNamespaceAffinity = ({ spec }: Pod): boolean =>
  [spec?.affinity?.podAffinity, spec?.affinity?.podAntiAffinity]
    .flatMap((rules) => [
      ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
      ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
        ({ podAffinityTerm }) => podAffinityTerm,
      ),
    ])
    .some(({ namespaces = [], namespaceSelector }) => namespaces.length > 0 || namespaceSelector);
