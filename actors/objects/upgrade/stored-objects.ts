// Reads and rewrites Kubernetes objects in a migration, which sees only the store. Pure.

import { prefixEnd, type StoreView, type Operation } from '../../../consensus/index.ts';
import type { KindName, Stored, KubernetesObject } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import { readOrigin } from '../federation/mirror-origins.ts';
import { parseObject, encodeObject } from '../store/object-codec.ts';
import { storePrefix } from '../store/object-keys.ts';

export const storedObjects = <K extends KindName>(view: StoreView, kind: K): readonly Stored<K>[] =>
  view
    .range(storePrefix(kind), prefixEnd(storePrefix(kind)))
    .kvs.map((kv) => parseObject(kv) as Stored<K>);

/** The writes for the objects that `convert` changes. `isMirror` says that another zone owns the object. */
export function convertObjects<K extends KindName>(
  view: StoreView,
  kind: K,
  convert: (object: Stored<K>, isMirror: boolean) => Stored<K>,
): readonly Operation[] {
  const prefix = storePrefix(kind);
  return view.range(prefix, prefixEnd(prefix)).kvs.flatMap((kv) => {
    const object = parseObject(kv) as Stored<K>;
    const next = convert(object, readOrigin(view, kv.key) !== undefined);
    if (sameValue(next, object)) return [];
    return {
      type: 'put',
      key: kv.key,
      value: encodeObject(kind, next as KubernetesObject),
    } as const;
  });
}
