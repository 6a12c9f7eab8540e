// Applies the rules that hold for all clients to a controller's plan.
//
// No objects are created in a namespace that is being deleted, and finalizers delay deletions.

import { deletionOf, finalizersOf, isHeldByFinalizer } from '../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../objects/objects.ts';
import { NO_PLAN, type Plan } from './controller.ts';

/**
 * The part of the plan that may be written. Nothing, if it would create an object in a namespace that is being
 * deleted.
 */
export function validPlan(plan: Plan, view: ObjectView, nowMs: number): Plan {
  if (plan.writes.length === 0) return plan;
  if (plan.writes.some((write) => createsInTerminatingNamespace(write, view))) return NO_PLAN;
  const hasMore = (plan.also?.success ?? []).length > 0;
  const writes = plan.writes.flatMap((write): readonly ObjectWrite[] => {
    if (write.type !== 'delete' || finalizersOf(write.object).length === 0) return [write];
    // If other records are written in the same transaction, it must include the object.
    if (isHeldByFinalizer(write.object) && !hasMore) return [];
    return [deletionOf(write.kind, write.object, nowMs)];
  });
  if (writes.length > 0 || plan.requeueAfterMs !== 0) return { ...plan, writes };
  // The plan would continue at once, but nothing was written. The next change of the objects triggers it again.
  return { ...plan, writes, requeueAfterMs: undefined };
}

export const createsInTerminatingNamespace = (
  { type, object }: ObjectWrite,
  view: ObjectView,
): boolean =>
  type === 'create' &&
  view.get('Namespace', '', object.metadata?.namespace ?? '')?.metadata.deletionTimestamp !==
    undefined;
