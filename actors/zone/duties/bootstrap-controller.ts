// Bootstraps an object once per zone. If a user deletes or changes it, it stays that way.

import { absentKey, type StoreView } from '../../../consensus/index.ts';
import { randomUuid } from '../../../runtime/index.ts';
import type { KindName, ObjectTypes } from '../../kinds/kinds.ts';
import { prepareCreate } from '../../kinds/write-preparation.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from './controller.ts';

export interface BootstrapObject<K extends KindName = KindName> {
  /** The name of the duty that creates the object. */
  readonly duty: string;
  /** This key exists in the store once the object has been created, even if the object is deleted later. */
  readonly key: string;
  readonly kind: K;
  /** The name of the object, which is cluster-scoped. */
  readonly name: string;
  readonly object: (view: ObjectView) => ObjectTypes[K];
}

export const bootstrapRule = ({
  duty,
  key,
}: Pick<BootstrapObject, 'duty' | 'key'>): RecordRule => ({
  prefix: key,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === duty
      ? undefined
      : `only the duty ${duty} may write it`,
});

export const bootstrapController = <K extends KindName>(
  founding: BootstrapObject<K>,
  records: Pick<StoreView, 'get'>,
): Controller => ({
  name: founding.duty,
  writes: { [founding.kind]: ['create'] },
  kinds: [],
  keysOf: () => [],
  allKeys: () => [founding.name],
  reconcile: (view, _key, moment) =>
    records.get(founding.key) === undefined ? planBootstrap(founding, view, moment) : NO_PLAN,
});

function planBootstrap<K extends KindName>(
  { key, kind, name, object }: BootstrapObject<K>,
  view: ObjectView,
  { nowMs, random }: Moment,
): Plan {
  const also = {
    compare: [absentKey(key)],
    success: [{ type: 'put', key, value: name }],
  } as const;
  // A user has already created an object with this name.
  if (view.get(kind, '', name) !== undefined) return { writes: [], also };
  const prepared = prepareCreate(kind, object(view), { nowMs, uid: randomUuid(random) });
  if (!prepared.ok) throw new Error(`${kind} ${name} is not valid: ${prepared.message}`);
  return { writes: [{ type: 'create', kind, object: prepared.object }], also };
}
