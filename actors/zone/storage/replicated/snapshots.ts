// Reconciles snapshots of replicated volumes: each is a volume that no pod uses, cloned from another volume. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  volumeReplicasKey,
  readVolumeReplicas,
  SNAPSHOT_PREFIX,
  unchangedVolumeReplicas,
} from '../../../objects/storage/volume-replicas.ts';
import { NO_PLAN, type Moment, type Plan } from '../../duties/controller.ts';
import { CONTENT, type SnapshotContent } from '../snapshots/snapshot-kinds.ts';
import { replicaCandidates } from './replica-placement.ts';
import { dataOf, isBeingCopied } from './data-source.ts';
import { recording, replaceLost } from './replica-replacement.ts';
import { newRecord } from './new-record.ts';

/** The retry interval, needed because changes of machines and disks do not trigger the snapshot's reconciliation. */
const RETRY_MS = 60_000;

export function reconcileReplicatedSnapshot(
  view: ObjectView,
  records: StoreView,
  content: SnapshotContent,
  moment: Moment,
): Plan {
  const name = content.status?.snapshotHandle ?? `${SNAPSHOT_PREFIX}${content.metadata?.uid}`;
  const read = readVolumeReplicas(records, name);
  if (isEnding(content)) {
    // Each change of a record triggers another reconciliation.
    if (isBeingCopied(records, name)) return NO_PLAN;
    const object: KubernetesObject = {
      ...content,
      metadata: { ...content.metadata, finalizers: [] },
    };
    const also = read && {
      compare: [unchangedVolumeReplicas(name, read)],
      success: [{ type: 'delete', key: volumeReplicasKey(name) } as const],
    };
    return { writes: [{ type: 'delete', kind: CONTENT, object }], also };
  }
  if (content.status?.readyToUse === true) {
    if (read === undefined) return NO_PLAN;
    const { replicas, requeueAfterMs } = replaceLost(view, records, read.replicas, moment);
    return { writes: [], also: recording(name, read, replicas), requeueAfterMs };
  }
  if (read === undefined) return begin(view, records, content, name, moment);
  // A machine is cloning the data now.
  if (read.replicas.source !== undefined) return NO_PLAN;
  return say(content, {
    snapshotHandle: name,
    creationTime: moment.nowMs * 1e6,
    restoreSize: read.replicas.sizeBytes,
    readyToUse: true,
  });
}

const say = (content: SnapshotContent, status: NonNullable<SnapshotContent['status']>): Plan => ({
  writes: [{ type: 'update', kind: CONTENT, object: { ...content, status } as KubernetesObject }],
});

function begin(
  view: ObjectView,
  records: StoreView,
  content: SnapshotContent,
  name: string,
  { nowMs, random }: Moment,
): Plan {
  const data = dataOf(view, records, content.spec.source.volumeHandle ?? '');
  const refuse = (message: string): Plan => ({
    ...(content.status?.error?.message === message
      ? NO_PLAN
      : say(content, { readyToUse: false, error: { message, time: timestamp(nowMs) } })),
    requeueAfterMs: RETRY_MS,
  });
  if (typeof data === 'string') return refuse(data);
  const { sizeBytes, nodes } = data;
  const first = nodes[0]!;
  const candidates = replicaCandidates(view, records, sizeBytes, first);
  const [other] = candidates.nodes;
  if (other === undefined) return refuse(`a snapshot needs two machines. ${candidates.others}`);
  const also = newRecord(view, records, { name, sizeBytes, nodes: [first, other], data }, random);
  return typeof also === 'string' ? refuse(also) : { writes: [], also };
}
