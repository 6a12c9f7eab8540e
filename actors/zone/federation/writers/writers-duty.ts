// The duty that plays this zone's part in the replication of geo-replicated volumes, with a loop for each namespace.

import type { Store } from '../../../../consensus/index.ts';
import {
  loopGroup,
  spawnLoop,
  type Context,
  type ReconcileLoop,
} from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { charterOf, charterRecord } from '../../../objects/federation/charter.ts';
import { isGeoVolume } from '../../../objects/storage/geo-volumes.ts';
import type { Objects } from '../../../objects/objects.ts';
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
    charterRecord.watch(store, changed),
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

function startLoops(
  args: WritersDependencies & { readonly lock: DutyLock },
  { spawn, clock, random, log }: Context<never>,
): readonly (() => void)[] {
  const loops = new Map<string, ReconcileLoop>();
  /** Part of each loop's name, because the previous loop of a namespace may still be stopping. */
  let spawned = 0;
  const startLoop = (namespace: string): ReconcileLoop => {
    const step = createNamespaceStep({ ...args, clock, random, log }, namespace);
    return spawnLoop(spawn, `${namespace}-${++spawned}`, {
      step: async ({ stop }) => {
        const delayMs = await step();
        if (delayMs === 0 || namespacesOf(args).has(namespace)) return delayMs;
        loops.delete(namespace);
        stop();
        return undefined;
      },
    });
  };
  const track = (): void => {
    loops.forEach((loop) => loop.wake());
    for (const namespace of namespacesOf(args)) {
      if (!loops.has(namespace)) loops.set(namespace, startLoop(namespace));
    }
  };
  track();
  return [watchNamespaces(args, track)];
}

export const writersDuty = (deps: WritersDependencies): DutyDefinition => ({
  name: WRITERS_DUTY,
  writes: {
    PersistentVolume: ['create', 'update', 'update-metadata', 'delete'],
    PersistentVolumeClaim: ['create', 'delete'],
    Pod: ['delete'],
  },
  need: {
    exists: () => namespacesOf(deps).size > 0,
    watch: (changed) => watchNamespaces(deps, changed),
  },
  spawn: (spawn, lock) =>
    spawn(
      workName(WRITERS_DUTY, lock),
      loopGroup,
      (ctx) => startLoops({ ...deps, lock }, ctx),
      WORK_SUPERVISION,
    ),
});
