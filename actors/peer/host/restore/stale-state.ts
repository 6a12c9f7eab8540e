// Removes from a restored zone all state that belonged to its old machines. Pure.
//
//   records   members ended, their names, seats, keys, room for pods, addresses and locks free
//   Nodes     gone, and the Events that they reported
//   pods      those of a controller are deleted, and it makes others; the rest wait for a node again
//   volumes   those on a disk of an old machine are gone, and their claims get new ones, which are empty;
//             a claim whose data is in the backup waits for it

import type { PersistentVolume, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import { OLD_VOLUME_OF } from '../../../objects/storage/volume-moves.ts';
import { prefixEnd } from '../../../../consensus/index.ts';
import type { KeyValue, Operation, StoreView } from '../../../../consensus/index.ts';
import type { KindName, KubernetesObject } from '../../../kinds/kinds.ts';
import { controllerOf, timestamp } from '../../../kinds/meta/meta.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { isMirror } from '../../../kinds/pod/mirror-pod.ts';
import { isPodLive } from '../../../kinds/pod/pod-status.ts';
import { leaseKeys } from '../../../kinds/pod/single-writer.ts';
import { podRangeKey } from '../../../node/containers/node-status/pod-range.ts';
import { allocationKey } from '../../../objects/scheduling/allocation.ts';
import { nodeRangeKey } from '../../../objects/routing/node-ranges.ts';
import { deletionOf } from '../../../objects/finalizers.ts';
import { encodeObject, parseStored } from '../../../objects/store/object-codec.ts';
import { storePrefix } from '../../../objects/store/object-keys.ts';
import { withPendingRestore } from '../../../objects/storage/pending-restore.ts';
import { isReplicated } from '../../../objects/storage/replicated-volumes.ts';
import { VOLUME_REPLICAS_PREFIX } from '../../../objects/storage/volume-replicas.ts';
import { isProvisionedHere, unbound } from '../../../objects/storage/volume-claims.ts';
import {
  authorityPrefix,
  decodePeer,
  nameKey,
  peersEnd,
  peersPrefix,
  type PeerRecord,
} from '../../../zone/pki/records.ts';
import { DUTY_PREFIX } from '../../../zone/duties/duty.ts';

/** All keys with these prefixes belong to a machine. */
const OF_MACHINES: readonly string[] = [
  nameKey(''),
  authorityPrefix,
  allocationKey(''),
  ...leaseKeys(''),
  podRangeKey(''),
  VOLUME_REPLICAS_PREFIX,
  nodeRangeKey(''),
  DUTY_PREFIX,
  storePrefix('Node'),
  // Only the node that reported an Event updates its count.
  storePrefix('Event'),
];

/** Each list is one transaction. All are applied before the state is served. */
export function* removeStaleState(
  view: StoreView,
  nowMs: number,
  hasData: (namespace: string, claim: string) => boolean,
): Generator<readonly Operation[]> {
  yield OF_MACHINES.map((prefix) => ({ type: 'delete', key: prefix, end: prefixEnd(prefix) }));
  for (const kv of view.range(peersPrefix, peersEnd).kvs) yield endedMember(kv, nowMs);
  for (const kv of objectsOf(view, 'Pod')) yield withoutNode(kv, nowMs);
  const lost = objectsOf(view, 'PersistentVolume').filter((kv) => {
    const volume = parseStored(kv) as PersistentVolume;
    return isProvisionedHere(volume) || isReplicated(volume);
  });
  const names = new Set(lost.map((kv) => parseStored(kv).metadata.name));
  for (const { key } of lost) yield [{ type: 'delete', key }];
  for (const kv of objectsOf(view, 'PersistentVolumeClaim')) {
    const claim = parseStored(kv) as PersistentVolumeClaim;
    if (!names.has(claim.spec?.volumeName ?? '')) continue;
    const { namespace = '', name = '', annotations = {} } = claim.metadata ?? {};
    if (hasData(namespace, name))
      yield [put('PersistentVolumeClaim', kv, unbound(withPendingRestore(claim)))];
    else if (OLD_VOLUME_OF in annotations) yield [{ type: 'delete', key: kv.key }];
    else yield [put('PersistentVolumeClaim', kv, unbound(claim))];
  }
}

const objectsOf = (view: StoreView, kind: KindName): readonly KeyValue[] =>
  view.range(storePrefix(kind), prefixEnd(storePrefix(kind))).kvs;

const put = (kind: KindName, { key }: KeyValue, object: KubernetesObject): Operation => ({
  type: 'put',
  key,
  value: encodeObject(kind, object),
});

function endedMember(kv: KeyValue, nowMs: number): readonly Operation[] {
  const record = decodePeer(kv);
  if (record.endedAtMs !== undefined) return [];
  const endedAtMs = Math.max(nowMs, record.admittedAtMs);
  const ended: PeerRecord = { ...record, endedAtMs, endedBy: 'removal' };
  return [{ type: 'put', key: kv.key, value: JSON.stringify(ended) }];
}

function withoutNode(kv: KeyValue, nowMs: number): readonly Operation[] {
  const pod = parseStored(kv) as Pod;
  if ((pod.spec?.nodeName ?? '') === '') return [];
  const isAlone = controllerOf(pod) === undefined && !isMirror(pod);
  if (isAlone && isPodLive(pod)) return [put('Pod', kv, waiting(pod))];
  const write = deletionOf('Pod', isMirror(pod) ? pod : disrupted(pod, nowMs), nowMs);
  if (write.type === 'delete' || isMirror(pod)) return [{ type: 'delete', key: kv.key }];
  return [put('Pod', kv, write.object)];
}

/** No controller would recreate this pod, so it is kept and scheduled again. */
function waiting(pod: Pod): Pod {
  const { nodeName: _gone, ...spec } = pod.spec!;
  const { qosClass } = pod.status ?? {};
  return {
    ...pod,
    spec,
    status: { phase: 'Pending', ...(qosClass !== undefined && { qosClass }) },
  };
}

/** A pod that a finalizer keeps is marked like a pod whose node is gone. */
function disrupted(pod: Pod, nowMs: number): Pod {
  if (!isPodLive(pod)) return pod;
  const condition = {
    type: 'DisruptionTarget',
    status: 'True',
    reason: 'DeletionByPodGC',
    message: 'PodGC: node no longer exists',
  };
  const conditions = [...withCondition(pod.status?.conditions, condition, timestamp(nowMs))];
  return { ...pod, status: { ...pod.status, phase: 'Failed', conditions } };
}
