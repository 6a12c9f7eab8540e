// Replaces a replica of a volume or snapshot on a third machine when its machine stays lost. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Random } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import { hasLeftZone } from '../../../objects/node-member.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  volumeReplicasKey,
  encodeVolumeReplicas,
  unchangedVolumeReplicas,
  type ReadVolumeReplicas,
  type VolumeReplicas,
} from '../../../objects/storage/volume-replicas.ts';
import type { Moment, Plan } from '../../duties/controller.ts';
import { replicaCandidates, suitabilityFor } from './replica-placement.ts';
import { replicaId } from './new-record.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/**
 * How long a machine may be lost before its volume replica is replaced. Most machines return within this time, and then
 * need only an incremental resync.
 */
const LOSS_MS = 10 * 60_000;
/** The shorter delay for a volume without data, where nothing is lost by choosing another machine. */
const EMPTY_LOSS_MS = 30_000;
const RETRY_MS = 60_000;

/**
 * Replaces a volume replica whose machine has been lost for too long. Otherwise returns the replicas unchanged; if a
 * machine is lost, `requeueAfterMs` is then the time until its replica may be replaced.
 */
export function replaceLost(
  view: ObjectView,
  records: StoreView,
  replicas: VolumeReplicas,
  { nowMs, random }: Moment,
  claim?: Stored<'PersistentVolumeClaim'>,
): { readonly replicas: VolumeReplicas; readonly requeueAfterMs?: number } {
  const lost = lostReplica(view, records, replicas, nowMs);
  if (lost === undefined) return { replicas };
  if (lost.inMs > 0) return { replicas, requeueAfterMs: lost.inMs };
  const moved = elsewhere(view, records, replicas, lost.node, random, claim);
  return moved === undefined ? { replicas, requeueAfterMs: RETRY_MS } : { replicas: moved };
}

/** Writes the volume's replica record, unless it is unchanged since it was read. */
export const recording = (
  name: string,
  read: ReadVolumeReplicas,
  replicas: VolumeReplicas,
): Plan['also'] =>
  replicas === read.replicas
    ? undefined
    : {
        compare: [unchangedVolumeReplicas(name, read)],
        success: [
          { type: 'put', key: volumeReplicasKey(name), value: encodeVolumeReplicas(replicas) },
        ],
      };

/**
 * A replica whose machine is unreachable while the other replica is current, and the milliseconds until it is given up.
 */
function lostReplica(
  view: ObjectView,
  records: StoreView,
  { copies, current, isFormatted }: VolumeReplicas,
  nowMs: number,
): { readonly node: string; readonly inMs: number } | undefined {
  const limitMs = isFormatted ? LOSS_MS : EMPTY_LOSS_MS;
  const lost = copies.flatMap(({ node }) => {
    const machine = view.get('Node', '', node);
    if (machine === undefined)
      return [{ node, inMs: hasLeftZone(view, records, node) ? 0 : RETRY_MS }];
    if (isNodeReady(machine)) return [];
    const since = findCondition(machine.status?.conditions, 'Ready')?.lastTransitionTime;
    const goneMs = nowMs - (parseTimestamp(since) ?? nowMs);
    return [{ node, inMs: Math.max(0, limitMs - goneMs) }];
  });
  const [one] = lost;
  const isKept = one !== undefined && current.some((node) => node !== one.node);
  return lost.length === 1 && isKept ? one : undefined;
}

/** The replicas with the lost replica moved to another machine; undefined if no other machine can host it. */
function elsewhere(
  view: ObjectView,
  records: StoreView,
  before: VolumeReplicas,
  lost: string,
  random: Random,
  claim: Stored<'PersistentVolumeClaim'> | undefined,
): VolumeReplicas | undefined {
  // The new replica has the size that all replicas have.
  const { writer, grown: _grown, full: _full, ...rest } = before;
  const survivor = before.copies.find(({ node }) => node !== lost)!;
  const suitability = claim && suitabilityFor(view, claim.metadata.namespace, claim.metadata.name);
  const target = replicaCandidates(
    view,
    records,
    before.sizeBytes,
    survivor.node,
    suitability,
  ).nodes.find((node) => node !== lost);
  if (target === undefined) return undefined;
  return {
    ...rest,
    copies: [survivor, { node: target, id: replicaId(random) }],
    current: [survivor.node],
    ...(writer !== undefined && writer !== lost && { writer }),
  };
}
