// Maintains a replicated volume: replaces a replica whose machine stays lost, and deletes the volume with its claim.
// Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { findCondition, withCondition } from '../../../kinds/meta/conditions.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { deletionOf, finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import {
  affinityTo,
  REPLICAS_FINALIZER,
  REPLICAS_ON_KEY,
  REPLICATED,
} from '../../../objects/storage/replicated-volumes.ts';
import {
  volumeReplicasKey,
  readVolumeReplicas,
  unchangedVolumeReplicas,
  type ReadVolumeReplicas,
  type VolumeReplicas,
} from '../../../objects/storage/volume-replicas.ts';
import { isBoundTo, VOLUME_PROTECTION } from '../../../objects/storage/volume-claims.ts';
import { undeletedFrom } from '../../../objects/storage/volume-trash.ts';
import { NO_PLAN, type Moment, type Note, type Plan } from '../../duties/controller.ts';
import { isBeingCopied } from './data-source.ts';
import { grow } from './expansion.ts';
import { provideUndeleted } from './new-volume.ts';
import { recording, replaceLost } from './replica-replacement.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

/**
 * How often a volume deletion that waits for a clone is retried. A machine makes the clone as soon as it is available.
 */
const COPYING_MS = 2_000;

export function maintainVolume(
  view: ObjectView,
  records: StoreView,
  volume: StorageVolume,
  moment: Moment,
): Plan {
  const { name } = volume.metadata;
  const read = readVolumeReplicas(records, name);
  const ref = volume.spec?.claimRef;
  const found = view.get('PersistentVolumeClaim', ref?.namespace ?? '', ref?.name ?? '');
  const claim = found !== undefined && isBoundTo(volume, found) ? found : undefined;
  const keepsData = volume.spec?.persistentVolumeReclaimPolicy !== 'Delete';
  // Without the uid of a claim, the volume is reserved for one that may not exist yet.
  const isToGo = isEnding(volume) || (!keepsData && ref?.uid !== undefined);
  if (claim === undefined && isToGo) {
    return !keepsData && isBeingCopied(records, name)
      ? { ...NO_PLAN, requeueAfterMs: COPYING_MS }
      : releaseVolume(volume, keepsData ? undefined : read, moment);
  }
  if (read === undefined) {
    const source = undeletedFrom(volume);
    return source === undefined ? NO_PLAN : provideUndeleted(view, records, volume, source, moment);
  }
  const { replicas: placed, requeueAfterMs } = replaceLost(
    view,
    records,
    read.replicas,
    moment,
    claim,
  );
  const before = { replicas: placed, volume };
  const grown = claim === undefined ? undefined : grow(view, { ...before, claim }, moment.nowMs);
  const { replicas } = grown ?? before;
  const reported = reportLocation(
    view,
    { volume, claim },
    grown ?? { ...before, claim },
    moment.nowMs,
  );
  const notes = [...(grown?.notes ?? []), ...(reported.notes ?? [])];
  return { ...reported, notes, also: recording(name, read, replicas), requeueAfterMs };
}

/** The machines delete their replicas once the record is gone. */
function releaseVolume(
  volume: StorageVolume,
  read: ReadVolumeReplicas | undefined,
  { nowMs }: Moment,
): Plan {
  if (!finalizersOf(volume).includes(REPLICAS_FINALIZER)) return NO_PLAN;
  const finalizers = finalizersOf(volume).filter(
    (one) => one !== REPLICAS_FINALIZER && one !== VOLUME_PROTECTION,
  );
  const object = { ...volume, metadata: { ...volume.metadata, finalizers } };
  const name = volume.metadata.name;
  return {
    writes: [deletionOf('PersistentVolume', object, nowMs)],
    also:
      read === undefined
        ? undefined
        : {
            compare: [unchangedVolumeReplicas(name, read)],
            success: [{ type: 'delete', key: volumeReplicasKey(name) }],
          },
  };
}

interface LocationReport {
  readonly volume: StorageVolume;
  readonly claim: Claim | undefined;
}

/** Records in the volume and the claim where the data is, so that pods are scheduled there. */
function reportLocation(
  view: ObjectView,
  before: LocationReport,
  { volume, claim, replicas }: LocationReport & { readonly replicas: VolumeReplicas },
  nowMs: number,
): Plan {
  const nodes = replicas.copies.map(({ node }) => node);
  const annotations = { ...volume.metadata.annotations, [REPLICAS_ON_KEY]: nodes.join() };
  const nodeAffinity = affinityTo(replicas.current);
  const next: StorageVolume = {
    ...volume,
    metadata: { ...volume.metadata, annotations },
    spec: { ...volume.spec, nodeAffinity },
  };
  const writes: ObjectWrite[] = sameValue(next, before.volume)
    ? []
    : [{ type: 'update', kind: 'PersistentVolume', object: next }];
  const said =
    claim?.status?.phase === 'Bound' ? withLocation(view, claim, replicas, nowMs) : undefined;
  const object = said?.claim ?? claim;
  if (object !== undefined && object !== before.claim) {
    writes.push({ type: 'update', kind: 'PersistentVolumeClaim', object });
  }
  return { writes, notes: said === undefined ? [] : [said.note] };
}

/** The claim with the current location of its data; undefined if the claim already shows that location. */
function withLocation(
  view: ObjectView,
  claim: Claim,
  replicas: VolumeReplicas,
  nowMs: number,
): { readonly claim: Claim; readonly note: Note } | undefined {
  const condition = conditionOf(view, replicas);
  const before = findCondition(claim.status?.conditions, REPLICATED);
  if (before?.status === condition.status && before.message === condition.message) return undefined;
  const conditions = [...withCondition(claim.status?.conditions, condition, timestamp(nowMs))];
  const { status, reason, message } = condition;
  const type = status === 'True' ? 'Normal' : 'Warning';
  return {
    claim: { ...claim, status: { ...claim.status, conditions } },
    note: { kind: 'PersistentVolumeClaim', about: claim, type, reason, message },
  };
}

function conditionOf(view: ObjectView, { copies, current }: VolumeReplicas) {
  const behind = copies.find(({ node }) => !current.includes(node))?.node;
  if (behind === undefined) {
    const message = `the data is on ${current.join(' and ')}`;
    return { type: REPLICATED, status: 'True', reason: 'TwoCopies', message };
  }
  const machine = view.get('Node', '', behind);
  const isHere = machine !== undefined && isNodeReady(machine);
  const why = isHere ? `${behind} is catching up` : `${behind} is lost`;
  const message = `the only current replica is on ${current.join()}: ${why}`;
  return { type: REPLICATED, status: 'False', reason: 'OneCopy', message };
}
