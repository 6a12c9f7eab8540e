// Keeps the origins of this node's DRBD replicas up to date. The provisioner does that for the other classes.

import { prefixEnd, watchAlways, type Store } from '../../../../consensus/index.ts';
import type { QueueDefinition } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  allVolumeReplicas,
  readVolumeReplicas,
  VOLUME_REPLICAS_PREFIX,
} from '../../../objects/storage/volume-replicas.ts';
import type { VolumeTrash } from '../../../objects/storage/volume-trash.ts';
import { originOf, watchAdministrators } from './volume-origin.ts';

const RETRY_MS = 10_000;

export interface ReplicaOriginsDependencies {
  readonly nodeName: string;
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly view: ObjectView;
  readonly trash: Pick<VolumeTrash, 'describe'>;
}

export const replicaOrigins = ({
  nodeName,
  store,
  view,
  trash,
}: ReplicaOriginsDependencies): QueueDefinition => ({
  watch: (enqueue) => {
    const enqueueAll = (): void => allVolumeReplicas(store.view).forEach((_, key) => enqueue(key));
    enqueueAll();
    return [
      watchAlways(store, VOLUME_REPLICAS_PREFIX, prefixEnd(VOLUME_REPLICAS_PREFIX), {
        events: (events) =>
          events.forEach(({ kv }) => enqueue(kv.key.slice(VOLUME_REPLICAS_PREFIX.length))),
        skipped: enqueueAll,
      }),
      watchAdministrators(view, enqueue),
      view.watch(['PersistentVolume', 'PersistentVolumeClaim'], ({ kind, key, object }) => {
        const claim = object as Stored<'PersistentVolumeClaim'> | undefined;
        enqueue(kind === 'PersistentVolume' ? key.name : (claim?.spec?.volumeName ?? ''));
      }),
    ];
  },
  step: async (name) => {
    const read = readVolumeReplicas(store.view, name);
    if (read?.replicas.copies.some(({ node }) => node === nodeName) !== true) return [];
    const volume = view.get('PersistentVolume', '', name);
    const origin = volume && originOf(view, store.view, volume);
    if (origin === undefined) return [];
    const isCurrent = read.replicas.current.includes(nodeName);
    const replica = { isCurrent, revision: read.revision };
    return (await trash.describe(name, { ...origin, replica })).ok ? [] : [name];
  },
  retryMs: RETRY_MS,
});
