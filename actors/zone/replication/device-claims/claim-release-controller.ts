// Releases the ResourceClaims of pods that have ended. An unused claim's devices are deallocated, and a claim that was
// created for a pod is deleted with it.

import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { claimNamesFor } from '../../../kinds/pod/device-claims.ts';
import type { ClaimConsumer } from '../../../kinds/resource/device-kinds.ts';
import { DEVICE_FINALIZER, isPodDone } from '../../../objects/scheduling/device-claims.ts';
import {
  deletionOf,
  finalizersOf,
  isEnding,
  withoutFinalizer,
} from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeyOf } from '../../duties/controller.ts';

type Claim = Stored<'ResourceClaim'>;

/** Whether a claim's consumer still exists. Consumers that are not pods are left to the controller that added them. */
function isStillThere(view: ObjectView, claim: Claim, consumer: ClaimConsumer): boolean {
  if (consumer.resource !== 'pods' || (consumer.apiGroup ?? '') !== '') return true;
  const pod = view.get('Pod', claim.metadata.namespace, consumer.name);
  return pod?.metadata.uid === consumer.uid && !isPodDone(pod);
}

/** Whether the claim was created for a pod that no longer needs it. */
function isLeftOver(view: ObjectView, claim: Claim): boolean {
  const owner = controllerOf({ metadata: claim.metadata });
  if (owner?.kind !== 'Pod') return false;
  const pod = view.get('Pod', claim.metadata.namespace, owner.name);
  return pod?.metadata.uid !== owner.uid || isPodDone(pod);
}

/** Exported for its tests. */
export function reconcileClaim(view: ObjectView, key: string, { nowMs }: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const claim = view.get('ResourceClaim', namespace, name);
  if (claim === undefined) return NO_PLAN;
  const { reservedFor = [], ...status } = claim.status ?? {};
  const left = reservedFor.filter((consumer) => isStillThere(view, claim, consumer));
  if (left.length > 0) {
    if (left.length === reservedFor.length) return NO_PLAN;
    const object = { ...claim, status: { ...status, reservedFor: left } };
    return { writes: [{ type: 'update', kind: 'ResourceClaim', object }] };
  }
  const isOver = isLeftOver(view, claim);
  const isReturned = reservedFor.length > 0 || ((isEnding(claim) || isOver) && isHeld(claim));
  // Clear the status once the claim's devices are deallocated.
  const returned: Claim = isReturned ? { ...claim, status: {} } : claim;
  if (isOver && !isEnding(claim)) {
    const finalizers = finalizersOf(claim).filter((one) => one !== DEVICE_FINALIZER);
    const free = { ...returned, metadata: { ...claim.metadata, finalizers } };
    return { writes: [deletionOf('ResourceClaim', free, nowMs)] };
  }
  return isReturned
    ? { writes: [withoutFinalizer('ResourceClaim', returned, DEVICE_FINALIZER)] }
    : NO_PLAN;
}

const isHeld = (claim: Claim): boolean =>
  claim.status?.allocation !== undefined || finalizersOf(claim).includes(DEVICE_FINALIZER);

export const claimReleaseController: Controller = {
  name: 'resource-claim-release',
  writes: { ResourceClaim: ['update', 'delete'] },
  awaits: ['ResourceClaim'],
  kinds: ['Pod', 'ResourceClaim'],
  keysOf: ({ kind, key, object, previous }) => {
    if (kind === 'ResourceClaim')
      return object === undefined ? [] : [workKey(key.namespace, key.name)];
    if (object !== undefined && !isPodDone(object as Stored<'Pod'>)) return [];
    return claimNamesFor((object ?? previous) as Stored<'Pod'>).map((name) =>
      workKey(key.namespace, name),
    );
  },
  allKeys: (view) => view.list('ResourceClaim').map(workKeyOf),
  reconcile: reconcileClaim,
};
