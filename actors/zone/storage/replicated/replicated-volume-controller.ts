// The controller that provisions volumes for claims of the class `replicated`, and keeps each volume on two machines.

import { prefixEnd, watchAlways, type Store } from '../../../../consensus/index.ts';
import { isNodeSchedulable } from '../../../kinds/core/node-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { VOLUME_REPLICAS_DUTY } from '../../../objects/storage/replica-decisions.ts';
import {
  replicationAddress,
  isReplicated,
  makesClones,
  REPLICATED_PROVISIONER,
} from '../../../objects/storage/replicated-volumes.ts';
import { VOLUME_REPLICAS_PREFIX } from '../../../objects/storage/volume-replicas.ts';
import { NO_PLAN, parseWorkKey, workKey, type Controller } from '../../duties/controller.ts';
import { CONTENT, getContent, type SnapshotContent } from '../snapshots/snapshot-kinds.ts';
import { reconcileReplicatedSnapshot } from './snapshots.ts';
import { maintainVolume } from './volume-maintenance.ts';
import { isOpenClaim, provide } from './new-volume.ts';

/**
 * In work keys, claims have a namespace and volumes have none. Snapshot contents have none either, but have this mark,
 * which no name contains.
 */
const SNAPSHOT_MARK = ':';

const snapshotKey = (name: string | undefined): string => workKey('', `${SNAPSHOT_MARK}${name}`);

const snapshots = (view: ObjectView): readonly SnapshotContent[] =>
  (view.list(CONTENT) as unknown as readonly SnapshotContent[]).filter(
    ({ spec }) => spec.driver === REPLICATED_PROVISIONER,
  );

const allKeys = (view: ObjectView): readonly string[] => [
  ...view
    .list('PersistentVolumeClaim')
    .filter((claim) => isOpenClaim(view, claim))
    .map(({ metadata }) => workKey(metadata.namespace, metadata.name)),
  ...view
    .list('PersistentVolume')
    .filter(isReplicated)
    .map(({ metadata }) => workKey('', metadata.name)),
  ...snapshots(view).map(({ metadata }) => snapshotKey(metadata?.name)),
];

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  switch (kind) {
    case 'PersistentVolumeClaim': {
      const { spec } = (object ?? previous) as Stored<'PersistentVolumeClaim'>;
      const volume = spec?.volumeName ?? '';
      const own = workKey(key.namespace, key.name);
      return volume === '' ? [own] : [own, workKey('', volume)];
    }
    case 'PersistentVolume':
      return [workKey('', key.name)];
    case CONTENT:
      return [snapshotKey(key.name)];
    default: {
      const summary = (node: ObjectChange['object']): string => {
        const one = node as Stored<'Node'> | undefined;
        return one === undefined
          ? ''
          : `${isNodeSchedulable(one)} ${replicationAddress(one)} ${makesClones(one)}`;
      };
      return kind === 'Node' && summary(object) === summary(previous) ? [] : allKeys(view);
    }
  }
}

export const replicatedVolumeController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: VOLUME_REPLICAS_DUTY,
  writes: {
    PersistentVolume: ['create', 'update', 'delete'],
    PersistentVolumeClaim: ['update-status'],
    custom: ['update', 'delete'],
  },
  awaits: ['PersistentVolumeClaim', 'PersistentVolume'],
  kinds: ['PersistentVolumeClaim', 'PersistentVolume', 'StorageClass', 'Node', CONTENT],
  keysOf,
  watchRecords: (view, concerned) =>
    watchAlways(store, VOLUME_REPLICAS_PREFIX, prefixEnd(VOLUME_REPLICAS_PREFIX), {
      events: (events) =>
        concerned([
          ...events.map(({ kv }) => workKey('', kv.key.slice(VOLUME_REPLICAS_PREFIX.length))),
          ...snapshots(view).map(({ metadata }) => snapshotKey(metadata?.name)),
        ]),
      skipped: () => concerned(allKeys(view)),
    }),
  allKeys,
  reconcile: (view, key, moment) => {
    const { namespace, name } = parseWorkKey(key);
    if (namespace !== '') {
      const claim = view.get('PersistentVolumeClaim', namespace, name);
      return claim === undefined ? NO_PLAN : provide(view, store.view, claim, moment);
    }
    if (name.startsWith(SNAPSHOT_MARK)) {
      const content = getContent(view, name.slice(SNAPSHOT_MARK.length));
      const isOurs = content?.spec.driver === REPLICATED_PROVISIONER;
      return isOurs ? reconcileReplicatedSnapshot(view, store.view, content, moment) : NO_PLAN;
    }
    const volume = view.get('PersistentVolume', '', name);
    if (volume === undefined || !isReplicated(volume)) return NO_PLAN;
    return maintainVolume(view, store.view, volume, moment);
  },
});
