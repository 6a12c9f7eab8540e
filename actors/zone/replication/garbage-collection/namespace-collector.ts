// Deletes all objects of a namespace that is being deleted, then removes its finalizer.
//
//   pods, until all have ended and no finalizer keeps them --> all other objects --> the finalizer `kubernetes` --> the namespace

import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { burstOf, BURST_LIMIT } from '../../duties/plan-size.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { KindId, Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { KindAndObject, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { withDeletionConditions } from './namespace-conditions.ts';

const FINALIZER = 'kubernetes';
/** Objects of these kinds report on the deletion of other objects, so they are deleted last. */
const LAST_KINDS: readonly KindId[] = ['EndpointSlice', 'Event'];

const contentKinds = (view: ObjectView): readonly KindId[] => {
  const { ids, stored } = view.kinds();
  const isContent = (kind: KindId) => stored(kind)!.names.namespaced && !LAST_KINDS.includes(kind);
  return [...ids.filter(isContent), ...LAST_KINDS];
};

/**
 * The delay before deletion conditions are written to the status. Most namespaces are gone before anyone could read
 * them.
 */
const REPORT_AFTER_MS = 1_000;

const contentOf = (view: ObjectView, kind: KindId, namespace: string): readonly KindAndObject[] =>
  view.list(kind, namespace).map((object: Stored<KindId>) => ({ kind, object }));

/** Reconciles one namespace, by name. */
export function reconcileNamespace(view: ObjectView, name: string, moment: Moment): Plan {
  const namespace = view.get('Namespace', '', name);
  if (namespace?.metadata.deletionTimestamp === undefined) return NO_PLAN;
  // The volumes and settings of pods must stay until the pods have ended.
  const hasPods = view.texts('Pod', name, 1).length > 0;
  const { writes } = burstOf(
    nextDeletions(view, hasPods ? ['Pod'] : contentKinds(view), name, moment.nowMs),
  );
  if (writes.length > 0) return { writes, requeueAfterMs: 0 };
  const content = contentKinds(view).flatMap((kind) => contentOf(view, kind, name));
  return content.length === 0
    ? removeFinalizer(namespace)
    : reportRemaining(namespace, content, moment.nowMs);
}

/** The deletions for one plan. The objects after them are not read. */
function nextDeletions(
  view: ObjectView,
  kinds: readonly KindId[],
  namespace: string,
  nowMs: number,
): readonly ObjectWrite[] {
  const writes: ObjectWrite[] = [];
  for (const kind of kinds) {
    for (const { name } of view.keys(kind, namespace)) {
      const object = view.get(kind, namespace, name)!;
      const isAwaited = kind === 'Pod' || (object.metadata.finalizers ?? []).length > 0;
      if (isEnding(object) && isAwaited) continue;
      if (writes.push(deletion(kind, object, nowMs)) === BURST_LIMIT) return writes;
    }
  }
  return writes;
}

const deletion = (kind: KindId, object: Stored<KindId>, nowMs: number): ObjectWrite =>
  kind === 'Pod' ? podDeletion(object as Stored<'Pod'>, nowMs) : { type: 'delete', kind, object };

/** Writes to the namespace's status which objects remain and what blocks their deletion. */
function reportRemaining(
  namespace: Stored<'Namespace'>,
  content: readonly KindAndObject[],
  nowMs: number,
): Plan {
  const sinceMs = parseTimestamp(namespace.metadata.deletionTimestamp) ?? 0;
  const waitMs = sinceMs + REPORT_AFTER_MS - nowMs;
  if (waitMs > 0) return { writes: [], requeueAfterMs: waitMs };
  const updated = withDeletionConditions(namespace, content, nowMs);
  if (updated === namespace) return NO_PLAN;
  return { writes: [{ type: 'update', kind: 'Namespace', object: updated }] };
}

/** The namespace is empty. Removes the zone's own finalizer, so that it disappears unless another finalizer keeps it. */
function removeFinalizer(namespace: Stored<'Namespace'>): Plan {
  const finalizers = (namespace.spec?.finalizers ?? []).filter((one) => one !== FINALIZER);
  const isHeld = finalizers.length > 0 || (namespace.metadata.finalizers ?? []).length > 0;
  if (!isHeld) return { writes: [{ type: 'delete', kind: 'Namespace', object: namespace }] };
  if (finalizers.length === (namespace.spec?.finalizers ?? []).length) return NO_PLAN;
  const object: Stored<'Namespace'> = { ...namespace, spec: { ...namespace.spec, finalizers } };
  return { writes: [{ type: 'update', kind: 'Namespace', object }] };
}

export const namespaceCollector: Controller = {
  name: 'namespace-collector',
  writes: { all: ['delete'], Namespace: ['update'] },
  kinds: 'all',
  keysOf: ({ kind, key }, view) => {
    const name = kind === 'Namespace' ? key.name : key.namespace;
    const namespace = view.get('Namespace', '', name);
    return namespace?.metadata.deletionTimestamp === undefined ? [] : [name];
  },
  allKeys: (view) => view.list('Namespace').map(({ metadata }) => metadata.name),
  reconcile: reconcileNamespace,
};
