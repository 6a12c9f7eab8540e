// The duty that plays this zone's part in the replication of geo-replicated volumes, with a loop for each namespace.

import type { Store } from '../../../../consensus/index.ts';
import { createReconcileLoop, type Actor, type ReconcileLoop } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { charterKey, charterOf } from '../../../objects/federation/charter.ts';
import { isGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import type { Objects } from '../../../objects/objects.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import {
  WORK_SUPERVISION,
  workName,
  type DutyDefinition,
  type DutyLock,
} from '../../duties/duty.ts';
import { createNamespaceStep, WRITERS_DUTY, type WritersDependencies } from './namespace-step.ts';

type Sources = { readonly store: Store; readonly objects: Objects };

function namespacesOf({ store, objects }: Sources): ReadonlySet<string> {
  const charter = charterOf(store.view);
  if (charter === undefined) return new Set();
  return new Set([
    ...Object.entries(charter.namespaces).flatMap(([name, { writers }]) => (writers ? name : [])),
    ...objects.view
      .list('PersistentVolume')
      .flatMap((volume) => (isGeoVolume(volume) && volume.spec?.claimRef?.namespace) || []),
  ]);
}

function watchNamespaces({ store, objects }: Sources, changed: () => void): () => void {
  const stops = [
    watchAlways(store, charterKey, `${charterKey}\0`, { events: changed, skipped: changed }),
    objects.view.watch(['PersistentVolume'], ({ object, previous }) => {
      if (
        [object, previous].some(
          (one) => one !== undefined && isGeoVolume(one as Stored<'PersistentVolume'>),
        )
      )
        changed();
    }),
  ];
  return () => stops.forEach((stop) => stop());
}

const writersActor: Actor<never, () => void, WritersDependencies & { readonly lock: DutyLock }> = {
  start: (args, { clock, random, log }) => {
    const loops = new Map<string, ReconcileLoop>();
    const track = (): void => {
      const namespaces = namespacesOf(args);
      for (const namespace of namespaces) {
        if (loops.has(namespace)) continue;
        const step = createNamespaceStep({ ...args, clock, random, log }, namespace);
        const loop = createReconcileLoop({ clock, log }, async () => {
          const delayMs = await step();
          if (delayMs === 0 || namespacesOf(args).has(namespace)) return delayMs;
          loops.delete(namespace);
          loop.stop();
          return undefined;
        });
        loops.set(namespace, loop);
      }
      loops.forEach((loop) => loop.wake());
    };
    const stopWatching = watchNamespaces(args, track);
    track();
    return () => {
      stopWatching();
      loops.forEach((loop) => loop.stop());
    };
  },
  receive: (stop) => stop,
  stopped: (stop) => stop(),
};

export const writersDuty = (deps: WritersDependencies): DutyDefinition => ({
  name: WRITERS_DUTY,
  writes: {
    PersistentVolume: ['create', 'update', 'update-metadata', 'delete'],
    PersistentVolumeClaim: ['create', 'delete'],
    Pod: ['delete'],
  },
  levelFeature: 'geo-volumes',
  need: {
    exists: () => namespacesOf(deps).size > 0,
    watch: (changed) => watchNamespaces(deps, changed),
  },
  spawn: (spawn, lock) =>
    spawn(workName(WRITERS_DUTY, lock), writersActor, { ...deps, lock }, WORK_SUPERVISION),
});
