// The index of all stored objects, by kind, uid, owner, node and mark. It holds texts and keys, not parsed objects.

import sortedBtree from 'sorted-btree';
import { prefixEnd, weightOf, type KeyValue } from '../../../consensus/index.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { lastWrittenMs } from '../event-recording.ts';
import type { KindId, ObjectTypes, Stored } from '../../kinds/kinds.ts';
import { marksOf, type Mark } from './object-marks.ts';
import { createTermIndex } from './term-index.ts';

/** The index entry of one stored object. */
export interface IndexEntry {
  readonly kind: KindId;
  readonly kv: KeyValue;
  readonly uid: string;
  /** The uid of the object's controller; '' if it has none. */
  readonly ownerUid: string;
  /** The uids of the object's owners other than its controller. */
  readonly otherOwnerUids: readonly string[];
  /** The node that a pod is bound to; '' for none. */
  readonly node: string;
  readonly marks: readonly Mark[];
  /** The uid of the object that an Event is about; '' for other kinds. */
  readonly regardingUid: string;
  /** When an Event was last written. Undefined for other kinds, and for an Event that is being deleted already. */
  readonly eventMs: number | undefined;
}

/** The objects of a kind, or those with a mark. Kinds have a capital or a dot, so the names cannot collide. */
type Group = KindId | Mark;

export interface ObjectIndex {
  readonly get: (key: string) => IndexEntry | undefined;
  /** The first `limit` entries of a kind whose keys start with `prefix`, sorted by key. */
  readonly ofKind: (kind: KindId, prefix: string, limit?: number) => readonly IndexEntry[];
  /** The entries of a group whose keys start with `prefix`, in key order. The index may change between two steps. */
  readonly walk: (group: Group, prefix: string) => Iterable<IndexEntry>;
  readonly count: (group: Group) => number;
  readonly byUid: (uid: string) => IndexEntry | undefined;
  /** Objects with this uid among their owners, sorted by key. */
  readonly byOwner: (uid: string) => readonly IndexEntry[];
  /** The pods on a node, sorted by key. */
  readonly byNode: (node: string) => readonly IndexEntry[];
  /** The nodes that pods are bound to, and the uids that objects name as owners, unsorted. */
  readonly nodes: () => Iterable<string>;
  readonly owners: () => Iterable<string>;
  /** The Events about an object, sorted by key. */
  readonly byRegarding: (uid: string) => readonly IndexEntry[];
  /** The size of all Events, as the store counts it. */
  readonly eventBytes: () => number;
  /** The entries with the lowest `eventMs`, in that order. */
  readonly oldestEvents: (limit: number) => readonly IndexEntry[];
  readonly put: (entry: IndexEntry) => void;
  readonly delete: (key: string) => void;
  /** All indexed keys, unsorted. */
  readonly keys: () => Iterable<string>;
}

/** The empty list of other owners, shared by all objects with at most one owner to save memory. */
const NOBODY: readonly string[] = [];

/** Reads the fields for the index from an object. */
export function indexEntry(kv: KeyValue, kind: KindId, object: Stored<KindId>): IndexEntry {
  const spec = (object as ObjectTypes['Pod']).spec;
  const ownerUid = controllerOf(object)?.uid ?? '';
  const others = (object.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== ownerUid);
  const isLiveEvent = kind === 'Event' && object.metadata.deletionTimestamp === undefined;
  return {
    kind,
    kv,
    uid: object.metadata.uid ?? '',
    ownerUid,
    otherOwnerUids: others.length === 0 ? NOBODY : others.map(({ uid }) => uid),
    node: kind === 'Pod' ? (spec?.nodeName ?? '') : '',
    marks: marksOf(kind, object),
    regardingUid: kind === 'Event' ? ((object as Stored<'Event'>).involvedObject?.uid ?? '') : '',
    eventMs: isLiveEvent ? lastWrittenMs(object as Stored<'Event'>) : undefined,
  };
}

/** An object's position among those of its kind, which stays the same when its entry changes. */
interface IndexSlot {
  entry: IndexEntry;
}

type SortedSlots = InstanceType<typeof sortedBtree.default<string, IndexSlot>>;

export function createObjectIndex(): ObjectIndex {
  const slots = new Map<string, IndexSlot>();
  const uids = new Map<string, IndexEntry>();
  const owners = new Map<string, Set<string>>();
  const nodes = new Map<string, Set<string>>();
  const regarding = createTermIndex();
  let eventBytes = 0;
  const events = new sortedBtree.default<IndexEntry, undefined>(undefined, compareEvents);
  /** Each group is sorted by itself, because most lists are of groups with few objects. */
  const groups = new Map<Group, SortedSlots>();

  const slotsOf = (group: Group): SortedSlots =>
    groups.getOrInsertComputed(
      group,
      () => new sortedBtree.default<string, IndexSlot>(undefined, compareKeys),
    );

  const inKeyOrder = (keys: Iterable<string> = []): readonly IndexEntry[] =>
    [...keys].sort().map((key) => slots.get(key)!.entry);

  const unlinkAll = (entry: IndexEntry, keptMarks: readonly Mark[] = []): void => {
    const { key } = entry.kv;
    if (uids.get(entry.uid) === entry) uids.delete(entry.uid);
    for (const uid of [entry.ownerUid, ...entry.otherOwnerUids]) unlink(owners, uid, key);
    unlink(nodes, entry.node, key);
    for (const mark of entry.marks) if (!keptMarks.includes(mark)) slotsOf(mark).delete(key);
    if (entry.regardingUid !== '') regarding.delete(key);
    if (entry.kind === 'Event') eventBytes -= weightOf(entry.kv);
    if (entry.eventMs !== undefined) events.delete(entry);
  };

  return {
    get: (key) => slots.get(key)?.entry,
    ofKind: (kind, prefix, limit = Infinity) => {
      const found: IndexEntry[] = [];
      groups
        .get(kind)
        ?.forRange(prefix, prefixEnd(prefix), false, (_key, { entry }) =>
          found.push(entry) < limit ? undefined : { break: true },
        );
      return found;
    },
    *walk(group, prefix) {
      const sorted = slotsOf(group);
      // Each step searches from the previous key, because the tree's own iterators do not survive changes.
      let next = sorted.getPairOrNextHigher(prefix);
      for (; next?.[0].startsWith(prefix) === true; next = sorted.nextHigherPair(next[0])) {
        yield next[1].entry;
      }
    },
    count: (group) => groups.get(group)?.size ?? 0,
    byUid: (uid) => uids.get(uid),
    byOwner: (uid) => inKeyOrder(owners.get(uid)),
    byNode: (node) => inKeyOrder(nodes.get(node)),
    nodes: () => nodes.keys(),
    owners: () => owners.keys(),
    byRegarding: (uid) => inKeyOrder(regarding.keysOf(uid)),
    eventBytes: () => eventBytes,
    oldestEvents: (limit) => events.toArray(limit).map(([entry]) => entry),
    put: (entry) => {
      const { key } = entry.kv;
      let slot = slots.get(key);
      const oldMarks = slot?.entry.marks ?? [];
      if (slot === undefined) {
        slot = { entry };
        slots.set(key, slot);
        slotsOf(entry.kind).set(key, slot);
      } else {
        unlinkAll(slot.entry, entry.marks);
        slot.entry = entry;
      }
      if (entry.uid !== '') uids.set(entry.uid, entry);
      for (const uid of [entry.ownerUid, ...entry.otherOwnerUids]) link(owners, uid, key);
      link(nodes, entry.node, key);
      for (const mark of entry.marks) if (!oldMarks.includes(mark)) slotsOf(mark).set(key, slot);
      if (entry.regardingUid !== '') regarding.put(key, [entry.regardingUid]);
      if (entry.kind === 'Event') eventBytes += weightOf(entry.kv);
      if (entry.eventMs !== undefined) events.set(entry, undefined);
    },
    delete: (key) => {
      const entry = slots.get(key)?.entry;
      if (entry === undefined) return;
      slots.delete(key);
      unlinkAll(entry);
      slotsOf(entry.kind).delete(key);
    },
    keys: () => slots.keys(),
  };
}

const compareKeys = (left: string, right: string): number =>
  left < right ? -1 : left > right ? 1 : 0;

const compareEvents = (left: IndexEntry, right: IndexEntry): number =>
  left.eventMs! - right.eventMs! || compareKeys(left.kv.key, right.kv.key);

function link(index: Map<string, Set<string>>, at: string, key: string): void {
  if (at === '') return;
  index.getOrInsertComputed(at, () => new Set()).add(key);
}

function unlink(index: Map<string, Set<string>>, at: string, key: string): void {
  const keys = index.get(at);
  if (keys === undefined) return;
  keys.delete(key);
  if (keys.size === 0) index.delete(at);
}
