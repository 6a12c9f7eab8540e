// The controller that decides which CSI volumes are attached to which nodes. The driver's attacher does the attaching.
//
//   a pod has a node --> VolumeAttachment --> attached --> the node mounts the volume
//   the last pod there has ended --> the node has unmounted it --> VolumeAttachment deleted --> detached
//
// It also records in volumes that a machine was declared powered off, so that its Node may be deleted afterwards.

import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN } from '../../duties/controller.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import {
  attachmentName,
  isAttachmentName,
  MADE_BY_NODE,
  needsAttachment,
} from '../../../objects/storage/volume-attachments.ts';
import {
  heldElsewhere,
  holdersOf,
  isCutOff,
  isForManyNodes,
  isDeclaredOff,
  withHolders,
} from '../../../objects/storage/volume-holders.ts';
import { claimNamesOf, isBoundTo } from '../../../objects/storage/volume-claims.ts';

type StorageVolume = Stored<'PersistentVolume'>;
type Attachment = Stored<'VolumeAttachment'>;

/** Keys are `volume/NAME` and `node/NAME`. */
const volumeKey = (name: string | undefined): string => `volume/${name ?? ''}`;
const nodeKey = (name: string | undefined): string => `node/${name ?? ''}`;

const volumeNameOf = ({ spec }: Attachment): string => spec?.source.persistentVolumeName ?? '';

/** The pods that use the volume, and have a node. */
function usersOf(view: ObjectView, volume: StorageVolume): readonly Stored<'Pod'>[] {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  if (claim === undefined || !isBoundTo(volume, claim)) return [];
  return [...view.podsMarked('volume-claims', namespace)].filter(
    (pod) =>
      (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod) && claimNamesOf(pod).includes(name),
  );
}

const hasDriver = (view: ObjectView, { spec }: StorageVolume, node: string): boolean =>
  view.get('CSINode', '', node)?.spec?.drivers.some(({ name }) => name === spec?.csi?.driver) ===
  true;

/** The volume without the mounts of machines that were declared powered off; the same object if there are none. */
function withoutMachinesOff(view: ObjectView, volume: StorageVolume): StorageVolume {
  const holders = holdersOf(volume);
  const left = holders.filter((node) => !isDeclaredOff(view, volume, node));
  return left.length === holders.length ? volume : withHolders(volume, left);
}

function reconcileAttachments(view: ObjectView, name: string, moment: Moment): Plan {
  const found = view.get('PersistentVolume', '', name);
  const volume = found && withoutMachinesOff(view, found);
  const freed: readonly ObjectWrite[] =
    volume === found || volume === undefined
      ? []
      : [{ type: 'update', kind: 'PersistentVolume', object: volume }];
  const known = view.list('VolumeAttachment').filter((one) => volumeNameOf(one) === name);
  const own = known.filter((one) => !isEnding(one) && isAttachmentName(one.metadata.name));
  if (volume === undefined || !needsAttachment(view, volume)) {
    // No node can mount the volume any more.
    return { writes: [...freed, ...own.map(deletion)] };
  }
  const users = usersOf(view, volume);
  const wanted = new Set(users.map(({ spec }) => spec?.nodeName ?? ''));
  const isFree = (node: string): boolean =>
    !wanted.has(node) && (!holdersOf(volume).includes(node) || isCutOff(view, volume, node));
  const over = own.filter((one) => isFree(one.spec?.nodeName ?? ''));
  const attached = new Set(known.map(({ spec }) => spec?.nodeName ?? ''));
  const missing = [...wanted].filter((node) => !attached.has(node)).sort();
  const writes: ObjectWrite[] = [...freed, ...over.map(deletion)];
  const notes: Note[] = [];
  // An attachment that is being detached still counts.
  let isTaken = !isForManyNodes(volume) && attached.size > 0;
  for (const node of missing) {
    if (isTaken) {
      const detail = heldElsewhere(view, volume, node) ?? `volume "${name}" is attached elsewhere`;
      const waiting = users.filter(({ spec }) => spec?.nodeName === node);
      notes.push(...waiting.map((pod) => waits(pod, `Multi-Attach error: ${detail}`)));
    } else if (hasDriver(view, volume, node)) {
      writes.push(attachment(volume, node, moment));
      isTaken = !isForManyNodes(volume);
    }
  }
  return { writes, notes };
}

function attachment(volume: StorageVolume, nodeName: string, moment: Moment): ObjectWrite {
  const persistentVolumeName = volume.metadata.name;
  const attacher = volume.spec?.csi?.driver ?? '';
  const prepared = prepareCreate(
    'VolumeAttachment',
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'VolumeAttachment',
      metadata: { name: attachmentName(volume, nodeName) },
      spec: { attacher, nodeName, source: { persistentVolumeName } },
    },
    { nowMs: moment.nowMs, uid: randomUuid(moment.random) },
  );
  if (!prepared.ok)
    throw new Error(
      `the VolumeAttachment for ${persistentVolumeName} is not valid: ${prepared.message}`,
    );
  return { type: 'create', kind: 'VolumeAttachment', object: prepared.object };
}

const deletion = (object: Attachment): ObjectWrite => ({
  type: 'delete',
  kind: 'VolumeAttachment',
  object,
});

const waits = (about: Stored<'Pod'>, message: string): Note => ({
  kind: 'Pod',
  about,
  type: 'Warning',
  reason: 'FailedAttachVolume',
  message,
});

/** Attachers look up the driver's name for the node in the CSINode, so it stays until everything is detached. */
function reconcileNode(view: ObjectView, name: string): Plan {
  const object = view.get('CSINode', '', name);
  const isNeeded =
    view.get('Node', '', name) !== undefined ||
    view.list('VolumeAttachment').some(({ spec }) => spec?.nodeName === name);
  return object?.metadata.annotations?.[MADE_BY_NODE] === undefined || isNeeded
    ? NO_PLAN
    : { writes: [{ type: 'delete', kind: 'CSINode', object }] };
}

const allKeys = (view: ObjectView): readonly string[] => [
  ...new Set([
    ...view
      .list('PersistentVolume')
      .filter(({ spec }) => spec?.csi !== undefined)
      .map(({ metadata }) => volumeKey(metadata.name)),
    ...view.list('VolumeAttachment').map((one) => volumeKey(volumeNameOf(one))),
    ...view.list('CSINode').map(({ metadata }) => nodeKey(metadata.name)),
  ]),
];

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  const either = object ?? previous;
  switch (kind) {
    case 'PersistentVolume':
      return (either as StorageVolume).spec?.csi === undefined ? [] : [volumeKey(key.name)];
    case 'PersistentVolumeClaim': {
      const { volumeName = '' } = (either as Stored<'PersistentVolumeClaim'>).spec ?? {};
      return volumeName === '' ? [] : [volumeKey(volumeName)];
    }
    case 'Pod':
      return claimNamesOf(either as Stored<'Pod'>).flatMap((name) => {
        const claim = view.get('PersistentVolumeClaim', key.namespace, name);
        const volume = claim?.spec?.volumeName ?? '';
        return volume === '' ? [] : [volumeKey(volume)];
      });
    case 'VolumeAttachment': {
      const one = either as Attachment;
      return [volumeKey(volumeNameOf(one)), nodeKey(one.spec?.nodeName)];
    }
    case 'Node':
      // A node's readiness, and whether it is declared off, determine its attachments.
      return [
        nodeKey(key.name),
        ...view
          .list('VolumeAttachment')
          .filter(({ spec }) => spec?.nodeName === key.name)
          .map((one) => volumeKey(volumeNameOf(one))),
        ...view
          .list('PersistentVolume')
          .filter((volume) => holdersOf(volume).includes(key.name))
          .map(({ metadata }) => volumeKey(metadata.name)),
      ];
    default:
      // A CSIDriver was created, deleted or changed.
      return allKeys(view);
  }
}

export const attachmentController: Controller = {
  name: 'volume-attachments',
  writes: {
    VolumeAttachment: ['create', 'delete'],
    CSINode: ['delete'],
    PersistentVolume: ['update-metadata'],
  },
  awaits: ['CSINode'],
  kinds: [
    'PersistentVolume',
    'PersistentVolumeClaim',
    'Pod',
    'VolumeAttachment',
    'Node',
    'CSINode',
    'CSIDriver',
  ],
  keysOf,
  allKeys,
  reconcile: (view, key, moment) => {
    const [what, name = ''] = key.split('/');
    return what === 'node' ? reconcileNode(view, name) : reconcileAttachments(view, name, moment);
  },
};
