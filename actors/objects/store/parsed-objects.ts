// The objects of this peer's replica: their texts, their indexes, and a bounded number of them parsed.

import type { KeyValue } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject, ObjectKey, Stored } from '../../kinds/kinds.ts';
import { createObjectCache, LARGE_LENGTH, type ObjectCache } from './object-cache.ts';
import { decodeObject, parseStored } from './object-codec.ts';
import { createKindsInView } from './kinds-in-view.ts';
import { createObjectIndex, indexEntry, type IndexEntry } from './object-index.ts';
import { parseStoreKey, storeKey, storePrefix } from './object-keys.ts';
import { isClosed } from './sealing/closed-secret.ts';
import { createSelectionIndex, leadsTo, ownSelector } from './selection-index.ts';
import type { LabelledKind, RoutingKind, RoutingTarget, SelectingKind } from './selection-index.ts';
import { matchesLabels, type Labels, type Selector } from '../../kinds/values/label-selectors.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';

export interface ParsedObjects {
  readonly reads: Omit<ObjectView, 'revision' | 'watch'>;
  /** Updates a key; `exists` is false when it was deleted. Undefined for keys without objects. */
  readonly absorb: (kv: KeyValue, exists: boolean) => ObjectChange | undefined;
  /** Like `absorb`, but returns no change, so that most objects need not stay parsed. */
  readonly absorbQuietly: (kv: KeyValue, exists: boolean) => void;
  /** The last stored value of a key. */
  readonly known: (key: string) => KeyValue | undefined;
  readonly keys: () => Iterable<string>;
}

const DEFINITIONS = 'CustomResourceDefinition';

/**
 * Nodes and Services are often listed as a whole. They are parsed in advance and have their own cache, so that reading
 * many pods does not push them out.
 */
const OFTEN_LISTED = [storePrefix('Node'), storePrefix('Service')];
const isOftenListed = (key: string): boolean => OFTEN_LISTED.some((one) => key.startsWith(one));

const keyOf = ({ kv }: IndexEntry): ObjectKey => parseStoreKey(kv.key)!;

/** The arguments are the sizes of the caches for Nodes and Services, and for all other objects. */
export function createParsedObjects(listedLimit: number, otherLimit = listedLimit): ParsedObjects {
  const index = createObjectIndex();
  const selections = createSelectionIndex();
  const listedCache = createObjectCache(listedLimit);
  const otherCache = createObjectCache(otherLimit);
  const cacheOf = (key: string): ObjectCache => (isOftenListed(key) ? listedCache : otherCache);
  let objectsRead = 0;
  const kinds = createKindsInView(() =>
    index.ofKind(DEFINITIONS, storePrefix(DEFINITIONS)).map(({ kv }) => kv),
  );
  const keep = ({ key, value, modRevision }: KeyValue, object: Stored<KindId>): void => {
    // A Secret that could not be decrypted is not cached, because its encryption key may arrive at any time.
    if (value.length > LARGE_LENGTH || isClosed(object)) cacheOf(key).delete(key);
    else cacheOf(key).set(key, modRevision, object, value);
  };

  /**
   * The last large object that was read. Large objects are not cached, but the same object is often read many times in
   * a row.
   */
  let lastLarge: { readonly kv: KeyValue; readonly object: Stored<KindId> } | undefined;
  const parsed = <K extends KindId>(kv: KeyValue): Stored<K> => {
    objectsRead += 1;
    const held = cacheOf(kv.key).get(kv.key, kv.modRevision);
    if (held !== undefined) return held as Stored<K>;
    if (lastLarge?.kv === kv) return lastLarge.object as Stored<K>;
    const object = decodeObject(kv);
    keep(kv, object);
    if (kv.value.length > LARGE_LENGTH && !isClosed(object)) lastLarge = { kv, object };
    return object as Stored<K>;
  };
  const objectOf = <K extends KindId>({ kv }: IndexEntry): Stored<K> => parsed(kv);
  const objectsAt = <K extends KindId>(keys: readonly string[]): readonly Stored<K>[] =>
    [...keys].sort().map((key) => objectOf<K>(index.get(key)!));

  const selected = <K extends LabelledKind>(
    kind: K,
    namespace: string,
    selector: Selector | undefined,
    isMeant: (entry: IndexEntry) => boolean,
  ): readonly Stored<K>[] => {
    if (selector === undefined) return [];
    const keys = selections.selected(kind, namespace, selector);
    const entries =
      keys === undefined
        ? index.ofKind(kind, storePrefix(kind, namespace)).filter(isMeant)
        : [...keys]
            .filter((key) => isMeant(index.get(key)!))
            .sort()
            .map((key) => index.get(key)!);
    return entries
      .map((entry) => objectOf<K>(entry))
      .filter(({ metadata }) => matchesLabels(selector, metadata.labels));
  };

  const enter = (kv: KeyValue, key: ObjectKey, object: Stored<KindId>): void => {
    index.put(indexEntry(kv, key.kind, object));
    selections.put(kv.key, key, object);
  };
  const remove = (key: string): void => {
    index.delete(key);
    selections.delete(key);
  };

  const absorb = (kv: KeyValue, exists: boolean): ObjectChange | undefined => {
    const key = parseStoreKey(kv.key);
    if (key === undefined) return undefined;
    if (key.kind === DEFINITIONS) kinds.changed();
    const old = index.get(kv.key);
    const previous = old === undefined ? undefined : objectOf(old);
    if (!exists) {
      remove(kv.key);
      cacheOf(kv.key).delete(kv.key);
      return previous && { kind: key.kind, key, object: undefined, previous };
    }
    const object = decodeObject(kv);
    enter(kv, key, object);
    keep(kv, object);
    return { kind: key.kind, key, object, previous };
  };

  const absorbQuietly = (kv: KeyValue, exists: boolean): void => {
    if (isOftenListed(kv.key)) return void absorb(kv, exists);
    const key = parseStoreKey(kv.key);
    if (key === undefined) return;
    if (key.kind === DEFINITIONS) kinds.changed();
    cacheOf(kv.key).delete(kv.key);
    if (exists) enter(kv, key, parseStored(kv));
    else remove(kv.key);
  };

  return {
    reads: {
      kinds: kinds.get,
      definitionHeads: kinds.heads,
      get: <K extends KindId>(kind: K, namespace: string, name: string) => {
        const entry = index.get(storeKey({ kind, namespace, name }));
        return entry && objectOf<K>(entry);
      },
      getByUid: <K extends KindId>(kind: K, uid: string) => {
        const entry = index.byUid(uid);
        return entry?.kind === kind ? objectOf<K>(entry) : undefined;
      },
      list: <K extends KindId>(kind: K, namespace?: string) => {
        const entries = index.ofKind(kind, storePrefix(kind, namespace));
        return entries.map((entry) => objectOf<K>(entry));
      },
      texts: (kind, namespace, limit) =>
        index.ofKind(kind, storePrefix(kind, namespace), limit).map(({ kv }) => kv),
      textsOnNode: (node) => index.byNode(node).map(({ kv }) => kv),
      count: index.count,
      *keys(kind, namespace) {
        for (const entry of index.walk(kind, storePrefix(kind, namespace))) yield keyOf(entry);
      },
      *podsMarked(mark, namespace) {
        for (const entry of index.walk(mark, storePrefix('Pod', namespace)))
          yield objectOf<'Pod'>(entry);
      },
      countMarked: index.count,
      servicesMarked: (mark) => Array.from(index.walk(mark, ''), objectOf<'Service'>),
      nodesWithPods: index.nodes,
      *endingOrOrphaned() {
        for (const entry of index.walk('ending', '')) yield keyOf(entry);
        for (const uid of index.owners()) {
          if (index.byUid(uid) === undefined) yield* index.byOwner(uid).map(keyOf);
        }
      },
      objectsRead: () => objectsRead,
      parsed,
      listOwnedBy: <K extends KindId>(kind: K, ownerUid: string) => {
        const owned = index
          .byOwner(ownerUid)
          .filter((entry) => entry.kind === kind && entry.ownerUid === ownerUid);
        return owned.map((entry) => objectOf<K>(entry));
      },
      listDependents: (uid) =>
        index.byOwner(uid).map((entry) => ({ kind: entry.kind, object: objectOf(entry) })),
      listSelected: (kind, namespace, selector) => selected(kind, namespace, selector, () => true),
      listOrphans: (kind, namespace, selector) =>
        selected(kind, namespace, selector, ({ ownerUid }) => ownerUid === ''),
      listSelecting: <K extends SelectingKind>(kind: K, namespace: string, labels: Labels = {}) =>
        objectsAt<K>(selections.selecting(kind, namespace, labels)).filter((object) =>
          matchesLabels(ownSelector(kind, object as KubernetesObject), labels),
        ),
      listLeadingTo: <K extends RoutingKind>(kind: K, target: RoutingTarget) =>
        objectsAt<K>(selections.leadingTo(kind, target)).filter((object) =>
          leadsTo(kind, object as Stored<RoutingKind>, target),
        ),
      eventsAbout: (uid) => index.byRegarding(uid).map((entry) => objectOf<'Event'>(entry)),
      eventBytes: index.eventBytes,
      oldestEvents: (limit) => index.oldestEvents(limit).map((entry) => objectOf<'Event'>(entry)),
      listContaining: <K extends KindId>(kind: K, strings: readonly string[], namespace?: string) =>
        index
          .ofKind(kind, storePrefix(kind, namespace))
          .filter(({ kv }) => strings.some((string) => kv.value.includes(string)))
          .map((entry) => objectOf<K>(entry)),
      podsOnNode: (node) => index.byNode(node).map((entry) => objectOf<'Pod'>(entry)),
    },
    absorb,
    absorbQuietly,
    known: (key) => index.get(key)?.kv,
    keys: () => index.keys(),
  };
}
