// The index of all stored objects, by kind, uid, owner and node. It holds texts and keys, not parsed objects.

import sortedBtree from 'sorted-btree';
import { prefixEnd } from '../../../consensus/index.ts';
import type { KeyValue } from '../../../consensus/index.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { lastWrittenMs } from '../event-recording.ts';
import type { KindId, ObjectTypes, Stored } from '../../kinds/kinds.ts';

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
  /** Whether this is a pod that has succeeded or failed. */
  readonly hasEnded: boolean;
  /** When an Event was last written. Undefined for other kinds, and for an Event that is being deleted already. */
  readonly eventMs: number | undefined;
}

export interface ObjectIndex {
  readonly get: (key: string) => IndexEntry | undefined;
  /** Entries of a kind whose keys start with `prefix`, sorted by key. */
  readonly ofKind: (kind: KindId, prefix: string) => readonly IndexEntry[];
  readonly byUid: (uid: string) => IndexEntry | undefined;
  /** Objects with this uid among their owners, sorted by key. */
  readonly byOwner: (uid: string) => readonly IndexEntry[];
  /** The pods on a node, sorted by key. */
  readonly byNode: (node: string) => readonly IndexEntry[];
  /** The pods that have succeeded or failed, in key order. */
  readonly ended: () => readonly IndexEntry[];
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
  const others = (object.metadata?.ownerReferences ?? []).filter(({ uid }) => uid !== ownerUid);
  const isLiveEvent = kind === 'Event' && object.metadata?.deletionTimestamp === undefined;
  return {
    kind,
    kv,
    uid: object.metadata?.uid ?? '',
    ownerUid,
    otherOwnerUids: others.length === 0 ? NOBODY : others.map(({ uid }) => uid),
    node: kind === 'Pod' ? (spec?.nodeName ?? '') : '',
    hasEnded: kind === 'Pod' && isPodTerminal(object as Stored<'Pod'>),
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
  const ended = new Set<string>();
  const events = new sortedBtree.default<IndexEntry, undefined>(undefined, compareEvents);
  /** Each kind is sorted by itself, because most lists are of kinds with few objects. */
  const kinds = new Map<KindId, SortedSlots>();

  const ofThisKind = (kind: KindId): SortedSlots => {
    let sorted = kinds.get(kind);
    if (sorted === undefined) {
      kinds.set(
        kind,
        (sorted = new sortedBtree.default<string, IndexSlot>(undefined, compareKeys)),
      );
    }
    return sorted;
  };

  const inKeyOrder = (keys: ReadonlySet<string> | undefined): readonly IndexEntry[] =>
    keys === undefined ? [] : [...keys].sort().map((key) => slots.get(key)!.entry);

  const unlinkAll = (entry: IndexEntry): void => {
    const { key } = entry.kv;
    if (uids.get(entry.uid) === entry) uids.delete(entry.uid);
    for (const uid of [entry.ownerUid, ...entry.otherOwnerUids]) unlink(owners, uid, key);
    unlink(nodes, entry.node, key);
    ended.delete(key);
    if (entry.eventMs !== undefined) events.delete(entry);
  };

  return {
    get: (key) => slots.get(key)?.entry,
    ofKind: (kind, prefix) => {
      const found: IndexEntry[] = [];
      kinds.get(kind)?.forRange(prefix, prefixEnd(prefix), false, (_key, { entry }) => {
        found.push(entry);
      });
      return found;
    },
    byUid: (uid) => uids.get(uid),
    byOwner: (uid) => inKeyOrder(owners.get(uid)),
    byNode: (node) => inKeyOrder(nodes.get(node)),
    ended: () => inKeyOrder(ended),
    oldestEvents: (limit) => events.toArray(limit).map(([entry]) => entry),
    put: (entry) => {
      const { key } = entry.kv;
      const slot = slots.get(key);
      if (slot === undefined) {
        const found = { entry };
        slots.set(key, found);
        ofThisKind(entry.kind).set(key, found);
      } else {
        unlinkAll(slot.entry);
        slot.entry = entry;
      }
      if (entry.uid !== '') uids.set(entry.uid, entry);
      for (const uid of [entry.ownerUid, ...entry.otherOwnerUids]) link(owners, uid, key);
      link(nodes, entry.node, key);
      if (entry.hasEnded) ended.add(key);
      if (entry.eventMs !== undefined) events.set(entry, undefined);
    },
    delete: (key) => {
      const entry = slots.get(key)?.entry;
      if (entry === undefined) return;
      slots.delete(key);
      unlinkAll(entry);
      ofThisKind(entry.kind).delete(key);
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
  const keys = index.get(at);
  if (keys === undefined) index.set(at, new Set([key]));
  else keys.add(key);
}

function unlink(index: Map<string, Set<string>>, at: string, key: string): void {
  const keys = index.get(at);
  if (keys === undefined) return;
  keys.delete(key);
  if (keys.size === 0) index.delete(at);
}
