// Expands a replicated volume when its claim requests more, and reports the progress in the claim. Pure.
//
//   claim requests more --> recorded --> both machines enlarge their replica --> the file system grows --> claim status

import { findCondition, withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { localCapacityBytes, promisedStorage } from '../../../objects/storage/local-storage.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { VolumeReplicas } from '../../../objects/storage/volume-replicas.ts';
import { storageBytes, storageClassOf } from '../../../objects/storage/volume-claims.ts';
import type { Note } from '../../duties/controller.ts';

type Claim = Stored<'PersistentVolumeClaim'>;
type StorageVolume = Stored<'PersistentVolume'>;

export interface Grown {
  readonly replicas: VolumeReplicas;
  readonly volume: StorageVolume;
  readonly claim: Claim;
  readonly notes: readonly Note[];
}

const RESIZING = 'Resizing';
const GROWING = {
  status: 'True',
  reason: 'Growing',
  message: 'the volume is expanded once a pod uses it and its data is on two machines',
};

/** Advances the expansion of a replicated volume. Returns the same objects if nothing changes. */
export function grow(
  view: ObjectView,
  { replicas, volume, claim }: Omit<Grown, 'notes'>,
  nowMs: number,
): Grown {
  const same = { replicas, volume, claim, notes: [] };
  if (claim.status?.phase !== 'Bound') return same;
  if (replicas.growsTo !== undefined) return { ...same, ...progress(claim, replicas, nowMs) };
  const wantedBytes = storageBytes(claim.spec?.resources?.requests);
  const hasBytes = storageBytes(claim.status.capacity);
  if (wantedBytes > replicas.sizeBytes) {
    const refusal = whyNot(view, replicas, claim, wantedBytes);
    if (refusal !== undefined) return { ...same, notes: [note(claim, 'Warning', refusal)] };
    return {
      replicas: { ...replicas, growsTo: wantedBytes },
      // The space counts as allocated from now on.
      volume: withCapacity(volume, claim.spec?.resources?.requests?.['storage'] ?? '0'),
      claim: resizing(claim, GROWING, nowMs),
      notes: [],
    };
  }
  // No resize is in progress: the claim may simply have been bound to a larger volume, whose own capacity shows its
  // size.
  if (findCondition(claim.status.conditions, RESIZING) === undefined) return same;
  const capacity = { ...volume.spec?.capacity };
  const conditions = [...withoutCondition(claim.status.conditions ?? [], RESIZING)];
  const done = { ...claim, status: { ...claim.status, capacity, conditions } };
  const message = `Resized volume to ${capacity['storage']}`;
  const notes = hasBytes < replicas.sizeBytes ? [note(claim, 'Normal', message)] : [];
  return { replicas, volume, claim: done, notes };
}

function whyNot(
  view: ObjectView,
  { copies, sizeBytes }: VolumeReplicas,
  claim: Claim,
  wantedBytes: number,
): string | undefined {
  const name = storageClassOf(claim);
  if (view.get('StorageClass', '', name)?.allowVolumeExpansion !== true) {
    return `class "${name}" does not allow volume expansion: set its allowVolumeExpansion to true`;
  }
  const promised = promisedStorage(view);
  const full = copies.find(({ node }) => {
    const machine = view.get('Node', '', node);
    const capacityBytes = (machine && localCapacityBytes(machine)) ?? 0;
    return (promised.get(node) ?? 0) + wantedBytes - sizeBytes > capacityBytes;
  });
  return full && `node ${full.node} does not have enough free storage for the larger volume`;
}

const withCapacity = (volume: StorageVolume, storage: string): StorageVolume => ({
  ...volume,
  spec: { ...volume.spec, capacity: { ...volume.spec?.capacity, storage } },
});

/** Space that the zone counts as free may be used by images, logs, or anything else on the disk. */
function progress(
  claim: Claim,
  { full }: VolumeReplicas,
  nowMs: number,
): Pick<Grown, 'claim' | 'notes'> {
  const before = findCondition(claim.status?.conditions, RESIZING);
  if (full === undefined) {
    return {
      claim: before?.status === 'False' ? resizing(claim, GROWING, nowMs) : claim,
      notes: [],
    };
  }
  const message = `the disk of ${full.join(' and of ')} has no space for the larger volume: free some there, and the expansion continues`;
  if (before?.message === message) return { claim, notes: [] };
  return {
    claim: resizing(claim, { status: 'False', reason: 'DiskFull', message }, nowMs),
    notes: [note(claim, 'Warning', message)],
  };
}

function resizing(claim: Claim, state: typeof GROWING, nowMs: number): Claim {
  const condition = { type: RESIZING, ...state };
  const conditions = [...withCondition(claim.status?.conditions, condition, timestamp(nowMs))];
  return { ...claim, status: { ...claim.status, conditions } };
}

const note = (about: Claim, type: Note['type'], message: string): Note => ({
  kind: 'PersistentVolumeClaim',
  about,
  type,
  reason: type === 'Normal' ? 'VolumeResizeSuccessful' : 'VolumeResizeFailed',
  message,
});
