// The conditions of a namespace that is being deleted: what is left in it, in the words of Kubernetes. Pure.

import type { NamespaceCondition } from 'kubernetes-types/core/v1.d.ts';
import { kindDefinition } from '../../../kinds/kind-table.ts';
import { isCustom, type Stored } from '../../../kinds/kinds.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { finalizersOf } from '../../../objects/finalizers.ts';
import type { KindAndObject } from '../../../objects/objects.ts';

type DeletionCondition = Pick<NamespaceCondition, 'type' | 'status' | 'reason' | 'message'>;

const well = (type: string, reason: string, message: string): DeletionCondition => ({
  type,
  status: 'False',
  reason,
  message,
});

/**
 * The conditions that never report a failure in Skein, because they can fail only if kinds are discovered over a
 * network.
 */
const ALWAYS_HEALTHY: readonly DeletionCondition[] = [
  well(
    'NamespaceDeletionDiscoveryFailure',
    'ResourcesDiscovered',
    'All resources successfully discovered',
  ),
  well(
    'NamespaceDeletionGroupVersionParsingFailure',
    'ParsedGroupVersions',
    'All legacy kube types successfully parsed',
  ),
  well(
    'NamespaceDeletionContentFailure',
    'ContentDeleted',
    'All content successfully deleted, may be waiting on finalization',
  ),
];

/** Counts equal names, and lists them in alphabetical order. */
function countOf(what: readonly string[], sentence: (name: string, count: number) => string) {
  const counts = new Map<string, number>();
  for (const name of what) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts]
    .map(([name, count]) => sentence(name, count))
    .sort()
    .join(', ');
}

function remaining(content: readonly KindAndObject[]): DeletionCondition {
  const type = 'NamespaceContentRemaining';
  if (content.length === 0) return well(type, 'ContentRemoved', 'All content successfully removed');
  const resources = content.map(({ kind }) => {
    if (isCustom(kind)) return kind;
    const { plural, group } = kindDefinition(kind).names;
    return `${plural}.${group}`;
  });
  const counted = countOf(resources, (name, count) => `${name} has ${count} resource instances`);
  const message = `Some resources are remaining: ${counted}`;
  return { type, status: 'True', reason: 'SomeResourcesRemain', message };
}

function kept(content: readonly KindAndObject[]): DeletionCondition {
  const type = 'NamespaceFinalizersRemaining';
  const finalizers = content.flatMap(({ object }) => finalizersOf(object));
  if (finalizers.length === 0) {
    return well(type, 'ContentRemoved', 'All content successfully removed');
  }
  const counted = countOf(finalizers, (name, count) => `${name} in ${count} resource instances`);
  const message = `Some finalizers are remaining: ${counted}`;
  return { type, status: 'True', reason: 'SomeFinalizerRemain', message };
}

/** The namespace with its conditions. Returns the same object if they are already right. */
export function withDeletionConditions(
  namespace: Stored<'Namespace'>,
  content: readonly KindAndObject[],
  nowMs: number,
): Stored<'Namespace'> {
  const before = (namespace.status?.conditions ?? []) as readonly DeletionCondition[];
  const now = timestamp(nowMs);
  const after = [...ALWAYS_HEALTHY, remaining(content), kept(content)].reduce(
    (conditions, condition) => withCondition(conditions, condition, now),
    before,
  );
  if (after === before) return namespace;
  return {
    ...namespace,
    status: { ...namespace.status, conditions: [...after] },
  };
}
