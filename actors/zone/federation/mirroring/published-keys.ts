// Decides which namespaces and keys one zone publishes to another. Pure.

import { prefixEnd } from '../../../../consensus/index.ts';
import type { KeyValue, RangeOptions, StoreView } from '../../../../consensus/index.ts';
import type { KindId } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey, storeKey, storePrefix } from '../../../objects/store/object-keys.ts';
import {
  mirroredKinds,
  isMirrorable,
  namespaceOf,
  canBeMirrored,
} from '../../../objects/federation/mirrored-kinds.ts';
import { charterOf, isSpreadTo, spreadOf } from '../../../objects/federation/charter.ts';
import { countsPrefix, distributionPrefix } from '../../../objects/federation/zone-records.ts';
import { conflictKey, needsKey } from './mirror-conflict.ts';

type Records = Pick<StoreView, 'get'>;

/** The terms of the namespaces that both zones have. */
export function spreadTo(view: Records, zone: string): ReadonlyMap<string, number> {
  const shared = Object.entries(charterOf(view)?.namespaces ?? {})
    .filter(([namespace]) => isSpreadTo(view, namespace, zone))
    .map(([namespace, { term }]) => [namespace, term] as const);
  return new Map(shared);
}

const CONTENT_KINDS = mirroredKinds.filter((kind) => kind !== 'Namespace');

/**
 * The key prefixes that `self` publishes for a namespace even if it is not the home zone: its replica counts, and what
 * it could not mirror.
 */
const ownPrefixes = (self: string, namespace: string): readonly string[] => [
  `${countsPrefix(self)}${namespace}/`,
  conflictKey(self, namespace),
  needsKey(self, namespace),
];

/** All prefixes that a zone may publish for a namespace, in the order in which they should be written. */
export const prefixesOf = (
  publisher: string,
  namespace: string,
  isHome: boolean,
  optionalKinds: readonly KindId[],
): readonly string[] => [
  ...(isHome
    ? [
        storeKey({ kind: 'Namespace', namespace: '', name: namespace }),
        ...[...CONTENT_KINDS, ...optionalKinds].map((kind) => storePrefix(kind, namespace)),
        `${distributionPrefix}${namespace}/`,
      ]
    : []),
  ...ownPrefixes(publisher, namespace),
];

/** The keys under a prefix, or the single key if the prefix is a complete key. */
export const rangeOf = (
  view: Pick<StoreView, 'range'>,
  prefix: string,
  options: RangeOptions = {},
): readonly KeyValue[] =>
  view.range(prefix, prefix.endsWith('/') ? prefixEnd(prefix) : `${prefix}\0`, options).kvs;

/** The namespace that a key belongs to, if the publisher is the authority for that key. */
export function publishedNamespace(
  view: Records,
  publisher: string,
  key: string,
): string | undefined {
  const object = parseStoreKey(key);
  if (object !== undefined) {
    return canBeMirrored(object.kind) ? sharedBy(view, namespaceOf(object), publisher) : undefined;
  }
  const distribution = partAfter(key, distributionPrefix);
  if (distribution !== undefined) return sharedBy(view, distribution, publisher);
  const own = [countsPrefix(publisher), conflictKey(publisher, ''), needsKey(publisher, '')]
    .map((prefix) => partAfter(key, prefix))
    .find((namespace) => namespace !== undefined);
  return own !== undefined && isSpreadTo(view, own, publisher) ? own : undefined;
}

const partAfter = (key: string, prefix: string): string | undefined =>
  key.startsWith(prefix) ? key.slice(prefix.length).split('/', 1)[0] : undefined;

function sharedBy(view: Records, namespace: string, home: string): string | undefined {
  return spreadOf(view, namespace)?.home === home ? namespace : undefined;
}

/** The value to publish for this key; undefined if the key is deleted or is local to each zone. */
export function publishedValue(
  kv: KeyValue | undefined,
  view: Pick<ObjectView, 'parsed'>,
): KeyValue | undefined {
  const kind = kv && parseStoreKey(kv.key)?.kind;
  if (kv === undefined || kind === undefined) return kv;
  return isMirrorable(kind, view.parsed(kv)) ? kv : undefined;
}
