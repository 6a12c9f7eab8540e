// The duty that moves volumes. No peer holds it while there is no move.

import type { Store } from '../../../../consensus/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { TryPlacement } from '../../../objects/scheduling/trial-placement.ts';
import {
  moveRecords,
  progressRecords,
  VOLUME_MOVES_DUTY,
} from '../../../objects/storage/volume-moves.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import type { Controller } from '../../duties/controller.ts';
import type { DutyDefinition } from '../../duties/duty.ts';
import { planMove } from './move-plan.ts';

export function volumeMovesDuty(
  store: Pick<Store, 'view' | 'watch'>,
  objects: Objects,
  tryPlacement: TryPlacement,
): DutyDefinition {
  const keysIn = (prefix = ''): readonly string[] =>
    [...moveRecords.list(store.view, prefix).keys()].map((name) => prefix + name);
  const controller: Controller = {
    name: VOLUME_MOVES_DUTY,
    writes: {
      Pod: ['create', 'delete'],
      PersistentVolumeClaim: ['create', 'update', 'delete'],
      PersistentVolume: ['update'],
    },
    kinds: ['Pod', 'PersistentVolumeClaim'],
    keysOf: ({ key }) => keysIn(`${key.namespace}/`),
    watchRecords: (_view, concerned) => {
      const stops = [moveRecords, progressRecords].map(({ watch }) =>
        watch(store, () => concerned(keysIn())),
      );
      return () => stops.forEach((stop) => stop());
    },
    allKeys: () => keysIn(),
    reconcile: (view, key, moment) =>
      planMove({ view, records: store.view, tryPlacement }, key, moment),
  };
  return {
    ...controllerDuty(controller, objects),
    need: {
      exists: () => keysIn().length > 0,
      watch: (changed) => moveRecords.watch(store, changed),
    },
  };
}
