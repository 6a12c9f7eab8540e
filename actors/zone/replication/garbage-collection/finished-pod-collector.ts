// Deletes the oldest finished pods when there are too many.

import type { StoreView } from '../../../../consensus/index.ts';
import { NO_PLAN, type Controller, type Plan } from '../../duties/controller.ts';
import { isHeldByFinalizer } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { releasePods } from '../../../objects/containers/pod-release.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** How many finished pods are kept in the zone. */
export const FINISHED_LIMIT = 1_000;
/** A single key: each pass deletes one pod, which concerns one allocation record, and the next follows at once. */
const ONLY_KEY = 'finished';

const createdMs = (pod: Stored<'Pod'>): number =>
  Date.parse(pod.metadata.creationTimestamp ?? '') || 0;

/** Deletes the oldest finished pod beyond `limit`. */
export function reconcileFinished(view: ObjectView, records: StoreView, limit: number): Plan {
  if (view.countMarked('ended') <= limit) return NO_PLAN;
  const finished = [...view.podsMarked('ended')].filter((pod) => !isHeldByFinalizer(pod));
  const excess = finished.length - limit;
  if (excess <= 0) return NO_PLAN;
  const [oldest] = finished.sort((a, b) => createdMs(a) - createdMs(b));
  const node = oldest!.spec?.nodeName;
  const uid = oldest!.metadata.uid;
  return {
    writes: [{ type: 'delete', kind: 'Pod', object: oldest! }],
    ...(node === undefined ? {} : { also: releasePods(records, node, [uid]) }),
    ...(excess > 1 ? { requeueAfterMs: 0 } : {}),
  };
}

export const finishedPodCollector = (records: StoreView, limit = FINISHED_LIMIT): Controller => ({
  name: 'finished-pod-collector',
  writes: { Pod: ['delete'] },
  kinds: ['Pod'],
  keysOf: ({ object, previous }) => {
    const isRelevant =
      object !== undefined &&
      isPodTerminal(object as Stored<'Pod'>) &&
      (previous === undefined || !isPodTerminal(previous as Stored<'Pod'>));
    return isRelevant ? [ONLY_KEY] : [];
  },
  allKeys: () => [ONLY_KEY],
  reconcile: (view) => reconcileFinished(view, records, limit),
});
