// Adds the administrators of each zone that has a spread namespace to the RoleBinding that `skein spread` created there.
//
// An annotation lists the zones that were bound before, so a subject that somebody removed stays removed. Without the
// RoleBinding (`--no-admins`), nothing is granted.

import type { Store, StoreView } from '../../../../consensus/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { charterOf, charterRecord, spreadOf } from '../../../objects/federation/charter.ts';
import {
  ADMINISTRATORS_BINDING,
  administratorsOf,
} from '../../../objects/federation/zone-administrators.ts';
import type { Controller, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';

const BOUND_ZONES = 'skein.dev/bound-zones';

export function bindZones(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  namespace: string,
): Plan {
  const binding = view.get('RoleBinding', namespace, ADMINISTRATORS_BINDING);
  const spread = spreadOf(records, namespace);
  if (binding === undefined || spread?.isHome !== true) return NO_PLAN;
  const { metadata, subjects = [] } = binding;
  const bound = metadata.annotations?.[BOUND_ZONES]?.split(',').filter((zone) => zone !== '') ?? [];
  const zones = spread.among.filter((zone) => !bound.includes(zone));
  if (zones.length === 0) return NO_PLAN;
  const added = zones
    .map(administratorsOf)
    .filter((group) => !subjects.some(({ kind, name }) => kind === 'Group' && name === group))
    .map((name) => ({ apiGroup: 'rbac.authorization.k8s.io', kind: 'Group', name }));
  const annotations = { ...metadata.annotations, [BOUND_ZONES]: [...bound, ...zones].join(',') };
  const object = {
    ...binding,
    metadata: { ...metadata, annotations },
    subjects: [...subjects, ...added],
  };
  return { writes: [{ type: 'update', kind: 'RoleBinding', object }] };
}

export const zoneAdministratorsController = (store: Pick<Store, 'view' | 'watch'>): Controller => {
  const allKeys = (): readonly string[] =>
    Object.keys(charterOf(store.view)?.namespaces ?? {}).map((namespace) =>
      workKey(namespace, ADMINISTRATORS_BINDING),
    );
  return {
    name: 'zone-administrators',
    writes: { RoleBinding: ['update'] },
    kinds: ['RoleBinding'],
    keysOf: ({ key }) =>
      key.name === ADMINISTRATORS_BINDING ? [workKey(key.namespace, key.name)] : [],
    watchRecords: (_view, concerned) => {
      const all = (): void => concerned(allKeys());
      return charterRecord.watch(store, all);
    },
    allKeys,
    reconcile: (view, key) => bindZones(view, store.view, parseWorkKey(key).namespace),
  };
};
