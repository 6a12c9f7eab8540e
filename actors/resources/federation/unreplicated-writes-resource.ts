// Unreplicated writes as API resources: what this zone accepted as a home zone and its successor never received.

import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { parseStoreKey } from '../../objects/store/object-keys.ts';
import { storedUnreplicatedWrites } from '../../zone/federation/mirroring/unreplicated-writes.ts';
import { apiVersion, reply, timeText, type BuiltBy } from '../extra-replies.ts';

const listUnreplicatedWrites = (records: Store['view']) =>
  storedUnreplicatedWrites(records).flatMap(([at, { home, foundAtMs, before, after, why }]) => {
    const key = parseStoreKey(at);
    if (key === undefined) return [];
    const { kind, namespace, name } = key;
    return [
      {
        kind: 'LateEdit',
        apiVersion,
        metadata: { name: `${kind.toLowerCase()}.${namespace}.${name}` },
        spec: { kind, namespace, name, before, after },
        status: { home, foundAt: timeText(foundAtMs), why },
      },
    ];
  });

export type UnreplicatedWrite = BuiltBy<typeof listUnreplicatedWrites>[number];

export const unreplicatedWriteResource = ({
  store,
}: {
  readonly store: Pick<Store, 'view'>;
}): ExtraResource => ({
  plural: 'lateedits',
  singular: 'lateedit',
  kind: 'LateEdit',
  description:
    'Unreplicated writes: changes that this zone accepted as a home zone, and that the next home ' +
    'zone never received. `spec.before` and `spec.after` have the object.',
  verbs: ['list'],
  handler: () => {
    const items = listUnreplicatedWrites(store.view);
    return reply({ kind: 'LateEditList', apiVersion, metadata: {}, items });
  },
});
