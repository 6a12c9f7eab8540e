// The interface of a controller: which changes wake which keys, and a pure reconcile function per key.

import type { Transaction } from '../../../consensus/index.ts';
import type { Random } from '../../../runtime/index.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectChange, ObjectView, ObjectWrite, WatchedKinds } from '../../objects/objects.ts';
import type { SelectingKind } from '../../objects/store/selection-index.ts';
import type { DutyRights } from './duty.ts';

/** Something to report about an object. It becomes an Event, whose count rises when it is repeated. */
export interface Note {
  readonly kind: KindId;
  readonly about: KubernetesObject;
  readonly type: 'Normal' | 'Warning';
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
}

/** The decision for one key, based on one revision. */
export interface Plan {
  /**
   * Written in one transaction, which fails as a whole when the view was outdated. A delete works as for clients: an
   * object with finalizers is only marked as being deleted.
   */
  readonly writes: readonly ObjectWrite[];
  readonly also?: Pick<Transaction, 'compare' | 'success'> | undefined;
  /** Reconciles the key again after this time, even if nothing changes. */
  readonly requeueAfterMs?: number | undefined;
  readonly notes?: readonly Note[] | undefined;
}

/** Nothing to do. */
export const NO_PLAN: Plan = { writes: [] };

/** The time and randomness that a decision may use. */
export interface Moment {
  /** Milliseconds since the Unix epoch. */
  readonly nowMs: number;
  readonly random: Random;
  /** The uids of new pods that webhooks or policies refused in an earlier attempt at this plan, with the reason. */
  readonly refusedPods?: ReadonlyMap<string, string> | undefined;
  /** How many plans for this key were too large for a transaction since the key was last fully reconciled. */
  readonly tooLarge?: number | undefined;
}

export interface Controller {
  /** The controller's name, which is also the name of its duty and the source of its Events. */
  readonly name: string;
  /** Everything that its plans may write, apart from Events. */
  readonly writes: DutyRights;
  /** The controller starts once an object of these kinds exists. If absent, it always runs. */
  readonly awaits?: readonly KindId[];
  /** Whether a key that is written often, as during a rollout, waits for further changes between its writes. */
  readonly isPaced?: boolean;
  /** The kinds that the controller watches. */
  readonly kinds: WatchedKinds;
  /** The keys to reconcile after a change. */
  readonly keysOf: (change: ObjectChange, view: ObjectView) => readonly string[];
  /** Whether a change concerns all keys. They are then listed in steps, unlike those of `keysOf`. */
  readonly concernsAll?: (change: ObjectChange) => boolean;
  /**
   * For controllers that also depend on store records other than objects: reports the affected keys from now on.
   * Returns a function that stops the watch.
   */
  readonly watchRecords?: (
    view: ObjectView,
    concerned: (keys: Iterable<string>) => void,
    concernsAll?: () => void,
  ) => () => void;
  /**
   * All keys, which are reconciled at the start and after the queue was full. They are taken a few per turn, so a
   * controller with many keys returns a walk over an index, such as `workKeys`. A key may be repeated.
   */
  readonly allKeys: (view: ObjectView) => Iterable<string>;
  /** Pure: the same view, key and moment give the same plan. Without anything to do, it has no writes. */
  readonly reconcile: (view: ObjectView, key: string, moment: Moment) => Plan;
}

/** The key for one object: NAMESPACE/NAME. */
export const workKey = (namespace: string | undefined, name: string | undefined): string =>
  `${namespace ?? ''}/${name ?? ''}`;

export const workKeyOf = ({ metadata }: KubernetesObject): string =>
  workKey(metadata?.namespace, metadata?.name);

/** A walk over the work keys of all objects of these kinds, which parses none of them. */
export function* workKeys(view: ObjectView, ...kinds: readonly KindId[]): Generator<string> {
  for (const kind of kinds) {
    for (const { namespace, name } of view.keys(kind)) yield workKey(namespace, name);
  }
}

export function hasKeys({ allKeys }: Controller, view: ObjectView): boolean {
  const [first] = allKeys(view);
  return first !== undefined;
}

/** Reverses `workKey`. */
export function parseWorkKey(key: string): { readonly namespace: string; readonly name: string } {
  const slash = key.indexOf('/');
  return { namespace: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** The work keys of the objects in a namespace whose selector matches one of these objects. */
export function keysSelecting(
  kind: SelectingKind,
  namespace: string,
  objects: readonly (KubernetesObject | undefined)[],
  view: ObjectView,
): readonly string[] {
  const found = objects.flatMap((object) =>
    object === undefined ? [] : view.listSelecting(kind, namespace, object.metadata?.labels),
  );
  return [...new Set(found.map(({ metadata }) => workKey(namespace, metadata.name)))];
}
