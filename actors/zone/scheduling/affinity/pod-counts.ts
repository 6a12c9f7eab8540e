// Counts the pods on each node that match a query, and updates the counts incrementally on every change.
//
// A query is counted in full once, when it is first made. From then on, the queries that a changed pod affects are
// found by its labels and its owner. The terms of running pods are found by the labels of the pod that they match.

import type { KindName, Stored } from '../../../kinds/kinds.ts';
import { controllerOf, qualifiedName } from '../../../kinds/meta/meta.ts';
import { isPodActive, isPodHolding, isSuperseded } from '../../../kinds/pod/pod-status.ts';
import { matchesLabels } from '../../../kinds/values/label-selectors.ts';
import type { Labels, Selector } from '../../../kinds/values/label-selectors.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { createTermIndex } from '../../../objects/store/term-index.ts';
import { firmnessOf } from '../priority.ts';
import { affinityTermsOf, isInPodSet } from './terms.ts';
import type { NamespaceLabels, PodSet, ExistingPodTerm } from './terms.ts';

type Pod = Stored<'Pod'>;

/** The number of pods by node. */
export type Counts = ReadonlyMap<string, number>;

export interface PodQuery {
  /** A cache key that is equal for equal queries. */
  readonly text: string;
  readonly isAbout: (pod: Pod, labelsOf: NamespaceLabels) => boolean;
  /** Finds all pods that may match. */
  readonly candidates: (view: PodCountsView) => readonly Pod[];
  /** Lists of index keys, such as `app=web`. Each matching pod has at least one key from each list. */
  readonly marks: readonly (readonly string[])[];
  /** Whether the labels of namespaces matter. */
  readonly readsNamespaces: boolean;
  /** Whether a pending pod may be waiting for the result to change. */
  readonly isRule: boolean;
}

export interface HeldTerm {
  readonly term: ExistingPodTerm;
  /** The pods that have this term. */
  readonly counts: Counts;
}

export type PodCountsView = Pick<
  ObjectView,
  'count' | 'countMarked' | 'get' | 'list' | 'listOwnedBy' | 'listSelected' | 'podsMarked'
>;

export interface PodCounts {
  readonly count: (query: PodQuery) => Counts;
  /** The terms of running pods that match this pod. */
  readonly termsAbout: (pod: Pod) => readonly HeldTerm[];
  /** The lowest preemption rank (`firmnessOf`) among running pods; Infinity when no pod runs. */
  readonly lowestFirmness: () => number;
  /** Call this for each changed pod and namespace. Returns whether the change matters to any query. */
  readonly follow: (change: ObjectChange) => boolean;
}

/** The maximum number of cached queries; beyond it, the least recently used one is evicted. */
const QUERIES_LIMIT = 4_096;

/** A superseded pod must not keep its own replacement out of its topology domain. */
const isPresent = (pod: Pod): boolean => isPodHolding(pod) && !isSuperseded(pod);

const ownerMark = (uid: string): string => `owner ${uid}`;

/** Pods of a controller that have not ended and are not terminating. */
export const ownedBy = (uid: string): PodQuery => ({
  text: ownerMark(uid),
  isAbout: (pod) => isPodActive(pod) && controllerOf(pod)?.uid === uid,
  candidates: (view) => view.listOwnedBy('Pod', uid),
  marks: [[ownerMark(uid)]],
  readsNamespaces: false,
  isRule: false,
});

/** Pods that are in all of these sets. `countsEnding` includes those that are being deleted. */
export function inAll(sets: readonly PodSet[], countsEnding: boolean): PodQuery {
  const isCounted = countsEnding ? isPresent : isPodActive;
  return {
    text: JSON.stringify([countsEnding, sets]),
    isAbout: (pod, labelsOf) =>
      isCounted(pod) && sets.every((set) => isInPodSet(set, pod, labelsOf)),
    candidates: (view) => candidatesOf(view, sets[0]!),
    marks: sets.flatMap(({ selector }) => marksOf(selector)),
    readsNamespaces: sets.some(({ namespaceSelector }) => namespaceSelector !== undefined),
    isRule: true,
  };
}

function candidatesOf(view: PodCountsView, set: PodSet): readonly Pod[] {
  const { namespaces, namespaceSelector, selector } = set;
  const selected = view
    .list('Namespace')
    .filter(({ metadata }) => matchesLabels(namespaceSelector, metadata.labels))
    .map(({ metadata }) => metadata.name);
  return [...new Set([...namespaces, ...selected])].flatMap((namespace) =>
    view.listSelected('Pod', namespace, selector),
  );
}

const marksOf = (selector: Selector | undefined): readonly (readonly string[])[] =>
  (selector ?? []).flatMap(({ key, operator, values }) =>
    operator === 'in' ? [values.map((value) => `${key}=${value}`)] : [],
  );

/** The index key for queries that require no particular label or owner. */
const ANY = '';

const marksIn = (labels: Labels = {}): readonly string[] => [
  ANY,
  ...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
];

/** An index by label and owner keys. Each entry is filed under the rarest of its key lists. */
function createFinder<T>() {
  const index = createTermIndex();
  const things = new Map<string, T>();
  const count = (marks: readonly string[]): number =>
    marks.reduce((sum, mark) => sum + index.count(mark), 0);
  return {
    get: (text: string) => things.get(text),
    size: () => things.size,
    put: (text: string, marks: readonly (readonly string[])[], thing: T): void => {
      const rarest = marks.toSorted((a, b) => count(a) - count(b))[0];
      index.put(text, rarest ?? [ANY]);
      things.set(text, thing);
    },
    delete: (text: string): void => {
      index.delete(text);
      things.delete(text);
    },
    /** Marks the entry as recently used, so that `first` returns it last. */
    renew: (text: string, thing: T): void => {
      things.delete(text);
      things.set(text, thing);
    },
    first: () => things.keys().next().value,
    all: () => things.entries(),
    withAny: (marks: readonly string[]): readonly T[] =>
      things.size === 0
        ? []
        : marks.flatMap((mark) => [...index.keysOf(mark)].map((text) => things.get(text)!)),
  };
}

type Tally = Map<string, number>;

function add(tally: Tally, node: string, change: number): void {
  const next = (tally.get(node) ?? 0) + change;
  if (next === 0) tally.delete(node);
  else tally.set(node, next);
}

interface QueryResult {
  readonly question: PodQuery;
  readonly tally: Tally;
}

interface Held {
  readonly term: ExistingPodTerm;
  readonly counts: Tally;
}

const nodeOf = (pod: Pod): string => pod.spec?.nodeName ?? '';

/** Whether two versions of a pod count the same, as most do, since they differ only in their status. */
const isAlike = (before: Pod, now: Pod): boolean =>
  nodeOf(before) === nodeOf(now) &&
  isPodActive(before) === isPodActive(now) &&
  isPodHolding(before) === isPodHolding(now) &&
  isSuperseded(before) === isSuperseded(now) &&
  firmnessOf(before) === firmnessOf(now) &&
  JSON.stringify(before.metadata.labels) === JSON.stringify(now.metadata.labels);

/** A walk over the pods that may have terms or a preemption rank other than 0. May repeat a pod. */
export function* trackedPods(view: PodCountsView): Generator<Pod> {
  for (const mark of ['pod-affinity', 'priority', 'job'] as const) yield* view.podsMarked(mark);
}

/**
 * Follows the view from now on, through `follow`. Tracked pods that are not in `pods` must be passed to `follow` as new
 * pods before the first query.
 */
export function createPodCounts(
  view: PodCountsView,
  pods: Iterable<Pod> = trackedPods(view),
): PodCounts {
  const results = createFinder<QueryResult>();
  const held = createFinder<Held>();
  /** The keys of the running pods that have terms or a rank other than 0, and their number by rank. */
  const tracked = new Set<string>();
  const firmness = new Map<number, number>();
  const labelsOf: NamespaceLabels = (name) =>
    view.get('Namespace', '', name)?.metadata.labels ?? {};

  /** Adds the priority and the terms of a pod to the counts, or subtracts them; each at most once. */
  const hold = (pod: Pod, change: 1 | -1): void => {
    if (!isPresent(pod)) return;
    const firm = firmnessOf(pod);
    const { existing } = affinityTermsOf(pod);
    if (firm === 0 && existing.length === 0) return;
    const key = qualifiedName(pod);
    if (tracked.has(key) === (change === 1)) return;
    if (change === 1) tracked.add(key);
    else tracked.delete(key);
    const count = (firmness.get(firm) ?? 0) + change;
    if (count === 0) firmness.delete(firm);
    else firmness.set(firm, count);
    for (const term of existing) {
      const known = held.get(term.text) ?? { term, counts: new Map<string, number>() };
      if (known.counts.size === 0) held.put(term.text, marksOf(term.pods.selector), known);
      add(known.counts, nodeOf(pod), change);
      if (known.counts.size === 0) held.delete(term.text);
    }
  };
  for (const pod of pods) hold(pod, 1);

  /**
   * Adds the pod to the results of the queries that it matches, or subtracts it. Returns whether pending pods may be
   * waiting on any of these queries.
   */
  const record = (pod: Pod, change: 1 | -1): boolean => {
    if (nodeOf(pod) === '') return false;
    const marks = [...marksIn(pod.metadata.labels), ownerMark(controllerOf(pod)?.uid ?? '')];
    const concerned = results
      .withAny(marks)
      .filter(({ question: query }) => query.isAbout(pod, labelsOf));
    for (const { tally } of concerned) add(tally, nodeOf(pod), change);
    return concerned.some(({ question: query }) => query.isRule);
  };

  const podChanged = ({ object, previous }: ObjectChange<'Pod'>): boolean => {
    if (previous !== undefined && object !== undefined && isAlike(previous, object)) return false;
    if (previous !== undefined) hold(previous, -1);
    if (object !== undefined) hold(object, 1);
    const wasMeant = previous !== undefined && record(previous, -1);
    const isMeantNow = object !== undefined && record(object, 1);
    return wasMeant || isMeantNow;
  };

  /** Results that depend on namespace labels are recomputed when they are next queried. */
  const namespaceChanged = ({ object, previous }: ObjectChange): boolean => {
    if (JSON.stringify(object?.metadata.labels) === JSON.stringify(previous?.metadata.labels)) {
      return false;
    }
    const outdated = [...results.all()].filter(([, { question: query }]) => query.readsNamespaces);
    for (const [text] of outdated) results.delete(text);
    return outdated.length > 0;
  };

  return {
    count: (query) => {
      const known = results.get(query.text);
      if (known !== undefined) {
        results.renew(query.text, known);
        return known.tally;
      }
      if (results.size() >= QUERIES_LIMIT) results.delete(results.first()!);
      const tally: Tally = new Map();
      for (const pod of query.candidates(view)) {
        if (nodeOf(pod) !== '' && query.isAbout(pod, labelsOf)) add(tally, nodeOf(pod), 1);
      }
      results.put(query.text, query.marks, { question: query, tally });
      return tally;
    },
    termsAbout: (pod) =>
      held
        .withAny(marksIn(pod.metadata.labels))
        .filter(({ term }) => isInPodSet(term.pods, pod, labelsOf)),
    lowestFirmness: () => {
      const untracked = view.count('Pod') - view.countMarked('unplaced') - tracked.size;
      return Math.min(untracked > 0 ? 0 : Infinity, ...firmness.keys());
    },
    follow: (change) =>
      change.kind === 'Pod'
        ? podChanged(change as ObjectChange<'Pod'>)
        : change.kind === ('Namespace' satisfies KindName) && namespaceChanged(change),
  };
}
