// The typed interface of the store: parsed objects in, conditional writes out.

import type { Result } from '../../runtime/index.ts';
import type { KeyValue, Transaction } from '../../consensus/index.ts';
import type { Behalf } from './store/write-origin.ts';
import type { KindId, ObjectKey, ObjectTypes, Stored } from '../kinds/kinds.ts';
import type { ServedKinds } from '../kinds/served-kinds.ts';
import type { Labels, Selector } from '../kinds/values/label-selectors.ts';
import type {
  LabelledKind,
  RoutingKind,
  RoutingTarget,
  SelectingKind,
} from './store/selection-index.ts';
import type { PodMark, ServiceMark } from './store/object-marks.ts';

export interface ObjectChange<K extends KindId = KindId> {
  readonly kind: K;
  readonly key: ObjectKey;
  /** The object after the change; undefined if the object was deleted. */
  readonly object: Stored<K> | undefined;
  /** The object before the change; undefined if the object was created. */
  readonly previous: Stored<K> | undefined;
}

export interface KindAndObject {
  readonly kind: KindId;
  readonly object: Stored<KindId>;
}

/** The kinds that a watcher is notified of; `all` includes custom kinds that are defined later. */
export type WatchedKinds = readonly KindId[] | 'all';

/** The objects in this peer's replica, read synchronously. */
export interface ObjectView {
  readonly revision: () => number;
  /** The kinds that are served at this revision. */
  readonly kinds: () => ServedKinds;
  /** All CustomResourceDefinitions without their schemas, which are slow to parse. */
  readonly definitionHeads: () => readonly Stored<'CustomResourceDefinition'>[];
  readonly get: <K extends KindId>(
    kind: K,
    namespace: string,
    name: string,
  ) => Stored<K> | undefined;
  readonly getByUid: <K extends KindId>(kind: K, uid: string) => Stored<K> | undefined;
  /** Sorted by key. Without a namespace, the objects of all namespaces. */
  readonly list: <K extends KindId>(kind: K, namespace?: string) => readonly Stored<K>[];
  /**
   * Like `list`, but returns the stored JSON unparsed. The result is a snapshot, so a long list can be served in small
   * steps. `limit` returns only the first objects.
   */
  readonly texts: (kind: KindId, namespace?: string, limit?: number) => readonly KeyValue[];
  /** The `texts` of the pods that are bound to a node. */
  readonly textsOnNode: (node: string) => readonly KeyValue[];
  /** The number of objects of a kind in all namespaces. */
  readonly count: (kind: KindId) => number;
  /**
   * The keys of a kind in order, without parsing. This is a *walk*: it finds one item at a time, so it can be spread
   * over several turns. It meets every item that exists from its start to its end.
   */
  readonly keys: (kind: KindId, namespace?: string) => Iterable<ObjectKey>;
  /** A walk over the pods with a mark, in key order. */
  readonly podsMarked: (mark: PodMark, namespace?: string) => Iterable<Stored<'Pod'>>;
  readonly countMarked: (mark: PodMark) => number;
  /** The Services with a mark, sorted by key. */
  readonly servicesMarked: (mark: ServiceMark) => readonly Stored<'Service'>[];
  /** A walk over the names of the nodes that pods are bound to, whether or not the Nodes exist. */
  readonly nodesWithPods: () => Iterable<string>;
  /** A walk over the objects that are being deleted, or name an owner's uid that no object has. May repeat a key. */
  readonly endingOrOrphaned: () => Iterable<ObjectKey>;
  /** How many objects this view has returned so far. Work that proceeds in steps measures its steps by this count. */
  readonly objectsRead: () => number;
  /** Parses one entry returned by `texts`. */
  readonly parsed: <K extends KindId>(text: KeyValue) => Stored<K>;
  /** Objects of `kind` whose controller has this uid. */
  readonly listOwnedBy: <K extends KindId>(kind: K, ownerUid: string) => readonly Stored<K>[];
  /** Objects of any kind that have this uid among their owners. */
  readonly listDependents: (uid: string) => readonly KindAndObject[];
  /** The objects of a namespace that match the selector, in key order; none without a selector. */
  readonly listSelected: <K extends LabelledKind>(
    kind: K,
    namespace: string,
    selector: Selector | undefined,
  ) => readonly Stored<K>[];
  /** The matching objects that have no controller. Objects with a controller are not even parsed. */
  readonly listOrphans: <K extends LabelledKind>(
    kind: K,
    namespace: string,
    selector: Selector | undefined,
  ) => readonly Stored<K>[];
  /** The objects of a namespace whose own selector matches these labels, in key order. */
  readonly listSelecting: <K extends SelectingKind>(
    kind: K,
    namespace: string,
    labels: Labels | undefined,
  ) => readonly Stored<K>[];
  /** The Services with this cluster IP, or the EndpointSlices with a matching endpoint, in key order. */
  readonly listLeadingTo: <K extends RoutingKind>(
    kind: K,
    target: RoutingTarget,
  ) => readonly Stored<K>[];
  /** The Events about the object with this uid, in key order. */
  readonly eventsAbout: (uid: string) => readonly Stored<'Event'>[];
  /** The size of all Events, as the store counts it. */
  readonly eventBytes: () => number;
  /** The Events that were last written longest ago, oldest first, without those that are being deleted. */
  readonly oldestEvents: (limit: number) => readonly Stored<'Event'>[];
  /** Like `list`, but parses and returns only objects whose JSON contains one of these strings. */
  readonly listContaining: <K extends KindId>(
    kind: K,
    strings: readonly string[],
    namespace?: string,
  ) => readonly Stored<K>[];
  /** Pods bound to this node. */
  readonly podsOnNode: (node: string) => readonly Stored<'Pod'>[];
  /**
   * Reports every change of these kinds from now on, after the view was updated. Returns a function that stops the
   * watch.
   */
  readonly watch: (kinds: WatchedKinds, changed: (change: ObjectChange) => void) => () => void;
}

/**
 * A write that depends on the version that was read: create fails if the name exists, and update and delete fail if
 * the object's metadata.resourceVersion is outdated. Delete removes the object at once; finalizers and grace periods
 * are handled before.
 */
export type ObjectWrite =
  | { readonly type: 'create'; readonly kind: KindId; readonly object: ObjectTypes[KindId] }
  | { readonly type: 'update'; readonly kind: KindId; readonly object: ObjectTypes[KindId] }
  | { readonly type: 'delete'; readonly kind: KindId; readonly object: ObjectTypes[KindId] };

/** The writes of one transaction. `also` adds comparisons and operations on keys that hold no objects. */
export interface ProposedWrite {
  readonly writes: readonly ObjectWrite[];
  readonly also?: Pick<Transaction, 'compare' | 'success'>;
}

export interface RefusedWrite {
  readonly write: ObjectWrite;
  readonly why: string;
}

/** A writer's hooks for the admission of its writes. */
export interface AdmissionHooks {
  /** Called before a webhook is called, which may take a long time. */
  readonly waits?: () => void;
  /**
   * Returns a replacement transaction if admission refuses these writes, or undefined (the default) to write nothing.
   * Called at most once.
   */
  readonly without?: (refused: readonly RefusedWrite[]) => ProposedWrite | undefined;
}

export interface Objects {
  readonly view: ObjectView;
  /**
   * Writes all objects atomically at one revision. Fails with `conflict` if any object is outdated. `also` adds
   * comparisons and operations on keys that hold no objects, such as allocation records. `behalf` names on whose behalf
   * the write is made (default: the peer itself); the leader checks that writer's permissions and may answer
   * `forbidden`.
   */
  readonly write: (
    writes: readonly ObjectWrite[],
    also?: Pick<Transaction, 'compare' | 'success'>,
    behalf?: Behalf,
    asking?: AdmissionHooks,
  ) => Promise<Result<{ readonly revision: number }>>;
}
