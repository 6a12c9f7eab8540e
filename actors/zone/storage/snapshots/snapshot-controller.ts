// The controller that lets drivers take snapshots: it pairs each VolumeSnapshot with a VolumeSnapshotContent.
//
//   snapshot --> content for the driver --> the driver's snapshotter fills its status --> status of the snapshot
//   snapshot deleted --> content deleted, if its policy says so --> the driver deletes --> the snapshot goes

import { randomUuid } from '../../../../runtime/index.ts';
import type { CustomKind, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { bytesQuantity } from '../../../values/quantity.ts';
import { finalizersOf, isEnding } from '../../../objects/finalizers.ts';
import {
  isReplicated,
  REPLICATED_PROVISIONER,
} from '../../../objects/storage/replicated-volumes.ts';
import type { ObjectChange, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import {
  CONTENT,
  getContent,
  getSnapshot,
  SNAPSHOT,
  SNAPSHOT_CLASS,
  SNAPSHOT_GROUP,
  snapshotClasses,
} from './snapshot-kinds.ts';
import type { SnapshotClass, SnapshotContent, VolumeSnapshot } from './snapshot-kinds.ts';

const MARKS = 'snapshot.storage.kubernetes.io';
const DEFAULT_CLASS = `${MARKS}/is-default-class`;
/** CSI snapshotters delete only snapshot contents that have this annotation. */
const BEING_DELETED = `${MARKS}/volumesnapshot-being-deleted`;
const CONTENT_FINALIZER = `${MARKS}/volumesnapshotcontent-bound-protection`;
const SNAPSHOT_FINALIZERS = [
  `${MARKS}/volumesnapshot-as-source-protection`,
  `${MARKS}/volumesnapshot-bound-protection`,
];
/** The parameters of a class that name the Secret for its driver. */
const SECRET = 'csi.storage.k8s.io/snapshotter-secret';

/** Whether Kubernetes' own snapshot controller is installed, which does the same work. */
const isDoneByOthers = (view: ObjectView): boolean =>
  view
    .list('Deployment')
    .some(
      ({ spec }) =>
        spec?.replicas !== 0 &&
        (spec?.template.spec?.containers ?? []).some(({ image = '' }) =>
          /(^|\/)snapshot-controller[:@]/.test(image),
        ),
    );

const update = (kind: CustomKind, object: KubernetesObject): ObjectWrite => ({
  type: 'update',
  kind,
  object,
});

function reconcileSnapshot(view: ObjectView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const snapshot = getSnapshot(view, namespace, name);
  if (snapshot === undefined || isDoneByOthers(view)) return NO_PLAN;
  const { volumeSnapshotContentName: given } = snapshot.spec.source;
  const contentName = given ?? `snapcontent-${snapshot.metadata?.uid}`;
  const content = getContent(view, contentName);
  if (isEnding(snapshot)) return endSnapshot(view, snapshot, content);
  if (content !== undefined) return follow(snapshot, content, moment);
  if (given !== undefined) {
    return refuse(snapshot, `volumesnapshotcontent "${given}" not found`, moment);
  }
  return begin(view, snapshot, contentName, moment);
}

/** Asks the driver of the claim's volume for a snapshot. */
function begin(view: ObjectView, snapshot: VolumeSnapshot, name: string, moment: Moment): Plan {
  const { namespace = '' } = snapshot.metadata ?? {};
  const claimName = snapshot.spec.source.persistentVolumeClaimName ?? '';
  const claim = view.get('PersistentVolumeClaim', namespace, claimName);
  const volume = view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');
  if (claim?.status?.phase !== 'Bound' || volume === undefined) {
    const why = `persistentvolumeclaim "${claimName}" is not bound to a volume`;
    return refuse(snapshot, why, moment);
  }
  const { csi: disk, volumeMode } = volume.spec ?? {};
  const ours = { driver: REPLICATED_PROVISIONER, volumeHandle: volume.metadata.name };
  const csi = disk ?? (isReplicated(volume) ? ours : undefined);
  if (csi === undefined) {
    const why = `the volume of persistentvolumeclaim "${claimName}" has no storage driver that could take a snapshot`;
    return refuse(snapshot, why, moment);
  }
  const found = classFor(view, snapshot, csi.driver);
  if (typeof found === 'string') return refuse(snapshot, found, moment);
  const secret = found.parameters?.[`${SECRET}-name`];
  const annotations = secret !== undefined && {
    [`${MARKS}/deletion-secret-name`]: secret,
    [`${MARKS}/deletion-secret-namespace`]: found.parameters?.[`${SECRET}-namespace`] ?? '',
  };
  const { name: snapshotName = '', uid = '', resourceVersion = '' } = snapshot.metadata ?? {};
  // Without a class, the driver's default applies.
  const className = found.metadata?.name;
  const named = className !== undefined && { volumeSnapshotClassName: className };
  const content: SnapshotContent = {
    apiVersion: `${SNAPSHOT_GROUP}/v1`,
    kind: 'VolumeSnapshotContent',
    metadata: {
      name,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      generation: 1,
      finalizers: [CONTENT_FINALIZER],
      ...(annotations !== false && { annotations }),
    },
    spec: {
      driver: csi.driver,
      deletionPolicy: found.deletionPolicy,
      ...named,
      sourceVolumeMode: volumeMode ?? 'Filesystem',
      source: { volumeHandle: csi.volumeHandle },
      volumeSnapshotRef: {
        apiVersion: `${SNAPSHOT_GROUP}/v1`,
        kind: 'VolumeSnapshot',
        namespace,
        name: snapshotName,
        uid,
        resourceVersion,
      },
    },
  };
  const finalizers = [...new Set([...finalizersOf(snapshot), ...SNAPSHOT_FINALIZERS])];
  const retained = {
    ...snapshot,
    metadata: { ...snapshot.metadata, finalizers },
    spec: { ...snapshot.spec, ...named },
  };
  return {
    writes: [{ type: 'create', kind: CONTENT, object: content }, update(SNAPSHOT, retained)],
  };
}

/** The class that the snapshot names, else the default one of the driver; or why there is none. */
function classFor(
  view: ObjectView,
  { spec }: VolumeSnapshot,
  driver: string,
): SnapshotClass | string {
  const all = snapshotClasses(view);
  const named = spec.volumeSnapshotClassName;
  if (named === undefined) {
    const usual = all.filter(
      ({ driver: of, metadata }) =>
        of === driver && metadata?.annotations?.[DEFAULT_CLASS] === 'true',
    );
    if (usual.length === 1) return usual[0]!;
    if (driver === REPLICATED_PROVISIONER) return { driver, deletionPolicy: 'Delete' };
    return `${usual.length === 0 ? 'no' : 'more than one'} default VolumeSnapshotClass for the driver ${driver}: specify one`;
  }
  const found = all.find(({ metadata }) => metadata?.name === named);
  if (found === undefined) return `volumesnapshotclass "${named}" not found`;
  return found.driver === driver
    ? found
    : `volumesnapshotclass "${named}" is for the driver ${found.driver}, but the volume uses ${driver}`;
}

/**
 * Copies the driver's status from the VolumeSnapshotContent to the VolumeSnapshot. A pre-provisioned content is bound
 * first.
 */
function follow(snapshot: VolumeSnapshot, content: SnapshotContent, moment: Moment): Plan {
  const { namespace, name, uid = '' } = snapshot.metadata ?? {};
  const reference = content.spec.volumeSnapshotRef;
  const contentName = content.metadata?.name ?? '';
  const isOther = reference.uid !== undefined && reference.uid !== '' && reference.uid !== uid;
  if (reference.namespace !== namespace || reference.name !== name || isOther) {
    const why = `volumesnapshotcontent "${contentName}" is for another snapshot`;
    return refuse(snapshot, why, moment);
  }
  const writes: ObjectWrite[] = [];
  if (reference.uid !== uid) {
    const finalizers = [...new Set([...finalizersOf(content), CONTENT_FINALIZER])];
    const spec = { ...content.spec, volumeSnapshotRef: { ...reference, uid } };
    const metadata = { ...content.metadata, finalizers };
    writes.push(update(CONTENT, { ...content, metadata, spec } as KubernetesObject));
  }
  const { creationTime, restoreSize, readyToUse = false, error } = content.status ?? {};
  const status: VolumeSnapshot['status'] = {
    boundVolumeSnapshotContentName: contentName,
    readyToUse,
    ...(creationTime !== undefined && { creationTime: timestamp(creationTime / 1e6) }),
    ...(restoreSize !== undefined && { restoreSize: bytesQuantity(restoreSize) }),
    ...(error !== undefined && { error }),
  };
  const finalizers = [...new Set([...finalizersOf(snapshot), ...SNAPSHOT_FINALIZERS])];
  const next = { ...snapshot, metadata: { ...snapshot.metadata, finalizers }, status };
  const isRelevant =
    !sameValue(status, snapshot.status) || finalizers.length > finalizersOf(snapshot).length;
  if (isRelevant) writes.push(update(SNAPSHOT, next));
  return { writes };
}

/** A claim that is still being restored from the snapshot blocks its deletion. */
const isBeingRead = (view: ObjectView, { metadata }: VolumeSnapshot): boolean =>
  view.list('PersistentVolumeClaim', metadata?.namespace ?? '').some(({ spec, status }) => {
    const source = spec?.dataSourceRef ?? spec?.dataSource;
    const isSource = source?.kind === 'VolumeSnapshot' && source.name === metadata?.name;
    return isSource && status?.phase === 'Pending';
  });

function endSnapshot(
  view: ObjectView,
  snapshot: VolumeSnapshot,
  content: SnapshotContent | undefined,
): Plan {
  if (isBeingRead(view, snapshot)) return NO_PLAN;
  const isOurs = content?.spec.volumeSnapshotRef.uid === snapshot.metadata?.uid;
  if (content !== undefined && isOurs && content.spec.deletionPolicy === 'Delete') {
    if (isEnding(content)) return NO_PLAN;
    const annotations = { ...content.metadata?.annotations, [BEING_DELETED]: 'yes' };
    const object = { ...content, metadata: { ...content.metadata, annotations } };
    return { writes: [{ type: 'delete', kind: CONTENT, object }] };
  }
  const finalizers = finalizersOf(snapshot).filter((one) => !SNAPSHOT_FINALIZERS.includes(one));
  if (finalizers.length === finalizersOf(snapshot).length) return NO_PLAN;
  const object = { ...snapshot, metadata: { ...snapshot.metadata, finalizers } };
  return {
    writes: [
      finalizers.length === 0
        ? { type: 'delete', kind: SNAPSHOT, object }
        : update(SNAPSHOT, object),
    ],
  };
}

/** Writes the reason to the status, once. */
function refuse(snapshot: VolumeSnapshot, message: string, { nowMs }: Moment): Plan {
  if (snapshot.status?.error?.message === message) return NO_PLAN;
  const status = { readyToUse: false, error: { message, time: timestamp(nowMs) } };
  return {
    writes: [update(SNAPSHOT, { ...snapshot, status } as KubernetesObject)],
    notes: [
      {
        kind: SNAPSHOT,
        about: snapshot,
        type: 'Warning',
        reason: 'SnapshotCreationFailed',
        message,
      },
    ],
  };
}

const allKeys = (view: ObjectView): readonly string[] =>
  view.list(SNAPSHOT).map(({ metadata }) => workKey(metadata.namespace, metadata.name));

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (kind === SNAPSHOT) return [workKey(key.namespace, key.name)];
  if (kind === CONTENT) {
    const { spec } = (object ?? previous) as unknown as SnapshotContent;
    return [workKey(spec.volumeSnapshotRef.namespace, spec.volumeSnapshotRef.name)];
  }
  if (kind !== 'PersistentVolumeClaim') return allKeys(view);
  const [next, before] = [object, previous] as (Stored<'PersistentVolumeClaim'> | undefined)[];
  const isRelevant = next?.status?.phase !== before?.status?.phase;
  return isRelevant ? allKeys(view).filter((one) => one.startsWith(`${key.namespace}/`)) : [];
}

export const snapshotController: Controller = {
  name: 'volume-snapshots',
  writes: { custom: ['create', 'update', 'delete'] },
  awaits: [SNAPSHOT],
  kinds: [SNAPSHOT, CONTENT, SNAPSHOT_CLASS, 'PersistentVolumeClaim'],
  keysOf,
  allKeys,
  reconcile: reconcileSnapshot,
};
