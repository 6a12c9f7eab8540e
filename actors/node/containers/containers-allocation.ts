// Releases the node's allocation for pods that were deleted without its involvement, once nothing of them runs here.
//
// Controllers delete a pod at once if its grace period is zero, and leave its node's allocation record unchanged.

import type { Result } from '../../../runtime/index.ts';
import { allocationKey, readAllocation } from '../../objects/scheduling/allocation.ts';
import { releasePods } from '../../objects/containers/pod-release.ts';
import { retryMs, type ContainersState, type ActorContext } from './containers-state.ts';

/**
 * Releases the allocations of all deleted pods, one write at a time. Works from the allocation record, so it also finds
 * pods that earlier runs of the peer left in the record.
 */
export function releaseAllocation(state: ContainersState, ctx: ActorContext): void {
  const { store, objects, nodeName, pods, found } = state;
  if (state.isFreeing) return;
  const gone = Object.keys(readAllocation(store.view.get(allocationKey(nodeName)))).filter(
    (uid) => !pods.has(uid) && !found.has(uid) && objects.view.getByUid('Pod', uid) === undefined,
  );
  if (gone.length === 0) return;
  state.isFreeing = true;
  const release = releasePods(store.view, nodeName, gone);
  ctx.run(
    () => objects.write([], release),
    (outcome) => ({ type: 'room-freed', outcome }),
  );
}

export function handleAllocationReleased(
  state: ContainersState,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  state.isFreeing = false;
  if (outcome.ok) return releaseAllocation(state, ctx);
  ctx.log.debug('failed to release the allocation of deleted pods; retrying', {
    why: outcome.error.message,
  });
  ctx.after('free-room', retryMs(state), { type: 'free-room' });
}
