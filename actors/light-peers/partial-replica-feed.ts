// Works out the updates for one light peer: keeps the keys that may have changed, and turns them into rows in steps.
//
// A row always has the key's present value, and a key that changes again is queued again. So once nothing is queued,
// the rows add up to the partial replica at the present revision, however many turns that took.

import { charactersOf, endOfKeys, PART_CHARACTERS, updateRowOf } from '../../consensus/index.ts';
import type { KeyValue, Revision, UpdateRow, Store } from '../../consensus/index.ts';
import type { PartialReplicaChanges } from './partial-replica-changes.ts';
import {
  commonCandidates,
  mayHold,
  podCandidates,
  partialReplicaEntry,
  zoneCandidates,
  type PartialReplicaRules,
} from './partial-replica-content.ts';
import { holdingOf } from './partial-replica-kinds.ts';
import { namesOtherKeys, nodeNeeds, type NodeNeeds } from './node-needs.ts';

/** The most keys that one step examines, and the most objects that it parses for that. */
const STEP_KEYS = 1_000;
const STEP_OBJECTS = 200;

/** What a light peer already has. */
export interface HeldPartialReplica {
  readonly revision: Revision;
  /** Its keys that are not common. */
  readonly keys: readonly string[];
}

export interface PartialReplicaFeedOptions {
  readonly store: Pick<Store, 'view' | 'watch'>;
  readonly changes: PartialReplicaChanges;
  readonly node: string;
  readonly held: HeldPartialReplica | undefined;
  /** Called when a step may have rows. `isUrgent` is set for the node's own pods and what they refer to. */
  readonly due: (isUrgent: boolean) => void;
  readonly ended: () => void;
}

export interface PartialReplicaFeed {
  /** Whether the first update lists the whole partial replica, because the light peer's own is missing or too old. */
  readonly isComplete: boolean;
  /** `isDone` means that the rows so far add up to the partial replica at the store's present revision. */
  readonly step: () => { readonly rows: UpdateRow[]; readonly isDone: boolean };
  readonly close: () => void;
}

export function createPartialReplicaFeed(options: PartialReplicaFeedOptions): PartialReplicaFeed {
  const { store, changes, node, held, due, ended } = options;
  const changed = new Set<string>();
  /** Lazy lists of keys that may have entered or left the partial replica without a write. */
  const scans: Iterator<string>[] = [];
  /** The light peer's keys that are not common, with their values if this feed has sent them. */
  const sent = new Map<string, KeyValue | undefined>();
  // Replaying and `changes.listen` below happen in the same turn, so no write falls between them.
  const isComplete = held === undefined || !replay(store, held.revision, changed);
  // The held keys must be in `sent`, or the light peer would never be told to drop those that it no longer needs. Their
  // values are unknown, so those that it still needs are sent again.
  for (const key of isComplete ? [] : held.keys) sent.set(key, undefined);
  /** Common keys that were last written up to this revision need not be sent by the first update. */
  let knownRevision = isComplete ? 0 : held.revision;
  /** The rules of the previous step; undefined before the first step. */
  let last: PartialReplicaRules | undefined;
  /** What the next step must compute again: the node's needs, or also which pods its unchanged selectors match. */
  let stale: 'own' | 'selected' | undefined = 'selected';

  const close = changes.listen({
    node,
    keyChanged: (change) => {
      const { key, object } = change;
      // A key in `sent` is always queued, because the write may take it out of the partial replica. Skipping any other
      // key by outdated rules is safe: if the rules change, the keys that they add are scanned.
      if (last !== undefined && !sent.has(key) && !mayHold(last, change)) return;
      changed.add(key);
      const isOwn = last?.own.keys.has(key) === true;
      // A claim that is bound, for example, makes the node need Secrets although none of its pods has changed.
      if (isOwn && namesOtherKeys(object?.kind)) stale ??= 'own';
      // A workload's status changes with each of its pods, and no machine waits for it.
      due(isOwn && object?.kind !== 'ReplicaSet' && object?.kind !== 'Job');
    },
    needsChanged: (cause) => {
      // New labels of a namespace change which pods a selector matches, without a write to any pod. 'selected' includes
      // 'own', so it must never be lowered to 'own'.
      const maySelectOthers = cause === 'namespace' && last?.own.selections.length !== 0;
      stale = maySelectOthers ? 'selected' : (stale ?? 'own');
      due(cause === 'pod');
    },
    ended,
  });

  const scan = (...lists: readonly Iterable<string>[]): void =>
    void scans.push(...lists.map((keys) => keys[Symbol.iterator]()));

  const currentRules = (): PartialReplicaRules => {
    // First, because it may call `keyChanged`, which this step must take into account.
    const common = changes.rules();
    const own = stale === undefined ? last!.own : nodeNeeds(common, node);
    const isZoneNew = common.zone !== last?.zone;
    const isSelectionNew =
      stale === 'selected' || (own !== last!.own && interestsOf(own) !== interestsOf(last!.own));
    // A resumed stream gets the written keys from the replay. But a Service may have grown meanwhile, which turns even
    // its unwritten EndpointSlices into subsets.
    if (last === undefined)
      scan(isComplete ? commonCandidates(common) : changes.subsetCandidates());
    // New rules move keys without a write. This scan finds the keys that leave, and the following ones those that
    // enter.
    if (isZoneNew || isSelectionNew) scan([...sent.keys()]);
    if (isZoneNew) scan(zoneCandidates(common, common.zone));
    if (isSelectionNew) scan(podCandidates(common, own));
    if (own !== last?.own) scan(differences(own.keys, last?.own.keys ?? new Set()));
    stale = undefined;
    return (last = { ...common, own });
  };

  const rowOf = (
    rules: PartialReplicaRules,
    key: string,
    isChanged: boolean,
  ): UpdateRow | undefined => {
    const entry = partialReplicaEntry(rules, key);
    const wasSent = sent.has(key);
    const before = sent.get(key);
    if (entry?.isCommon === false) sent.set(key, entry.kv);
    else sent.delete(key);
    // Common keys are not tracked for each light peer, so their deletion is always sent.
    if (entry === undefined) return wasSent || holdingOf(key) === 'common' ? [key] : undefined;
    const { kv, isCommon } = entry;
    // `wasSent`: the light peer holds a subset, and needs the whole value although the key may not have been written.
    if (isCommon)
      return wasSent || isChanged || kv.modRevision > knownRevision
        ? updateRowOf(entry)
        : undefined;
    // The light peer needs the revision of what it writes, but not that of an excerpt.
    const isExcerpt = kv !== rules.records.get(key);
    const isSame =
      before === kv ||
      (isExcerpt && before?.value === kv.value && before.createRevision === kv.createRevision);
    return isSame ? undefined : updateRowOf(entry);
  };

  return {
    isComplete,
    step: () => {
      const rules = currentRules();
      const rows: UpdateRow[] = [];
      const readLimit = rules.view.objectsRead() + STEP_OBJECTS;
      for (let keys = 0, characters = 0; keys < STEP_KEYS && characters < PART_CHARACTERS; keys++) {
        // Parsing dominates the cost of a step, and a step cannot be interrupted. A long one would stall the full peer.
        if (rules.view.objectsRead() > readLimit) break;
        const scanned = nextOf(scans);
        const key = scanned ?? changed.values().next().value;
        if (key === undefined) {
          // The light peer now has every common key, and later writes arrive through `changed`. Without this, each scan
          // would send the common keys that it meets again.
          knownRevision = Infinity;
          return { rows, isDone: true };
        }
        const row = rowOf(rules, key, changed.delete(key));
        if (row !== undefined) rows.push(row);
        characters += row === undefined ? 0 : charactersOf(row);
      }
      return { rows, isDone: false };
    },
    close,
  };
}

/** Adds the keys that changed after a revision. False if the store no longer knows them. */
function replay(
  store: PartialReplicaFeedOptions['store'],
  after: Revision,
  changed: Set<string>,
): boolean {
  // A watch reports the history, or its compaction, before it returns. It can therefore be stopped at once.
  let isKnown = true;
  store.watch('', endOfKeys, after, {
    events: (_revision, events) => events.forEach(({ kv }) => changed.add(kv.key)),
    ended: () => (isKnown = false),
  })();
  return isKnown;
}

function nextOf(scans: Iterator<string>[]): string | undefined {
  while (scans.length > 0) {
    const { done, value } = scans[0]!.next();
    if (done !== true) return value;
    scans.shift();
  }
  return undefined;
}

const interestsOf = ({ selections, claims, hasIscsi }: NodeNeeds): string =>
  JSON.stringify([selections, [...claims], hasIscsi]);

const differences = (a: ReadonlySet<string>, b: ReadonlySet<string>): readonly string[] =>
  [...a, ...b].filter((key) => a.has(key) !== b.has(key));
