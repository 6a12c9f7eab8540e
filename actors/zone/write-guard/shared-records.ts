// Write rules for the records that several features share: node allocations, and the locks of duties.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { DUTY_PREFIX, parseHolder } from '../duties/duty.ts';
import { allocationKey, readAllocation } from '../../objects/scheduling/allocation.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { ProposedWrites, RecordRule } from '../../objects/store/proposed-writes.ts';
import type { RightsOfDuties } from './duty-writes.ts';
import { isOwnMirror } from './own-writes.ts';

/**
 * A pod's resources are added to the record when it is bound, by a duty or user with that right. They are removed when
 * the pod is deleted or finished in the same transaction, or does not exist any more. A peer can do so only for its
 * own node.
 */
export const allocationRule = (duties: RightsOfDuties): RecordRule => ({
  prefix: allocationKey(''),
  refuse: ({ key, before, isPinned, value }, among) => {
    if (!isPinned) return 'the write does not compare its current revision';
    const { behalf, node } = among;
    if (behalf === undefined && key !== allocationKey(node!)) return 'it belongs to another node';
    const was = readAllocation(before);
    const is = value === undefined ? {} : readAllocation({ ...UNWRITTEN, key, value });
    const added = Object.keys(is).filter((uid) => !sameValue(is[uid], was[uid]));
    const mayBind =
      behalf?.type === 'duty'
        ? duties.get(behalf.duty)?.writes.Pod?.includes('bind') === true
        : behalf?.type === 'user' && behalf.action.subresource === 'binding';
    // A pod's own node may change the pod's allocation, because it knows best whether the running pod can be resized.
    const isResized = (uid: string): boolean => behalf === undefined && Object.hasOwn(was, uid);
    if (!mayBind && !added.every((uid) => isResized(uid) || mirrors(among, uid))) {
      return 'only a scheduler may allocate capacity';
    }
    const released = Object.keys(was).filter((uid) => !Object.hasOwn(is, uid));
    const isWritten = [...added, ...released].every((uid) => writesPod(among, uid));
    return isWritten
      ? undefined
      : 'it changes the allocations of pods that are not written in the same transaction';
  },
});

/** Whether a node adds the mirror pod of one of its static pods in the same transaction. */
const mirrors = ({ objects, behalf, node = '' }: ProposedWrites, uid: string): boolean =>
  behalf === undefined &&
  objects.some(({ type, key, after }) => {
    if (type !== 'create' || key.kind !== 'Pod') return false;
    const pod = after() as Pod;
    return pod.metadata?.uid === uid && isOwnMirror(node, pod);
  });

const UNWRITTEN = { createRevision: 0, modRevision: 0, version: 0, lease: 0 };

function writesPod({ objects, view }: ProposedWrites, uid: string): boolean {
  const metadata = view.getByUid('Pod', uid)?.metadata;
  if (metadata === undefined) return true;
  const { namespace, name } = metadata;
  return objects.some(
    ({ key }) => key.kind === 'Pod' && key.namespace === namespace && key.name === name,
  );
}

/**
 * A peer may take a free duty for itself, move its own to another lease, and release it. The duties of a removed peer
 * are released with its removal.
 */
export const lockRule = (nodeOf: (peer: string) => string | undefined): RecordRule => ({
  prefix: DUTY_PREFIX,
  refuse: ({ before, value }, { peer, behalf }) => {
    const holder = before && parseHolder(before.value)?.peer;
    if (behalf === undefined && value === undefined) {
      return holder === undefined || holder === peer ? undefined : 'another peer holds it';
    }
    if (behalf === undefined) {
      if (before !== undefined && holder !== peer) return 'it is already held';
      return parseHolder(value!)?.peer === peer
        ? undefined
        : 'a peer may acquire a duty only for itself';
    }
    const isRemoval =
      behalf.type === 'user' && behalf.action.resource === 'peers' && value === undefined;
    if (isRemoval && holder !== undefined && nodeOf(holder) === behalf.action.name)
      return undefined;
    return 'only the holder may acquire or release a duty';
  },
});
