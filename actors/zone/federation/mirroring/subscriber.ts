// The subscriber: mirrors one other zone for the lifetime of a change stream.
//
//   list --> this zone has conflicting objects: hold the namespace, and request the list again later
//        --> request new or changed keys --> changes --> all arrived: settle what the list lacks; now it is in sync
//        --> the home zone was restored: compare all contents first, and hold the namespace if they differ
//   changes --> written at once, with the stream cursor
//   a mirrored object disappears here --> request the list again

import type { MessageStream } from '../../../../mesh/index.ts';
import type { Logger, Timer } from '../../../../runtime/index.ts';
import { prefixEnd } from '../../../../consensus/index.ts';
import { PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import type { ObjectKey } from '../../../kinds/kinds.ts';
import {
  cursorRecords,
  syncedNamespacesOf,
  updateSyncedNamespaces,
  type StreamCursor,
  type SyncedNamespaces,
} from '../../../objects/federation/mirror-cursors.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { isOptionalKind, namespaceOf } from '../../../objects/federation/mirrored-kinds.ts';
import { kindsAgreedBy } from '../../../objects/federation/optional-kinds.ts';
import { handOver } from './handover.ts';
import { parseStoreKey, storeKey } from '../../../objects/store/object-keys.ts';
import { ownZone, isSpreadTo, spreadOf } from '../../../objects/federation/charter.ts';
import { ALL_COUNTS_PREFIX } from '../../../objects/federation/record-prefixes.ts';
import { compare, lostMirrors, type Comparison } from './comparison.ts';
import {
  publisherMessage,
  type SubscriberMessage,
  type Change,
  type PublisherMessage,
} from './change-stream.ts';
import { acceptedKey, acceptedPrefix, conflictChange, conflictOf } from './mirror-conflict.ts';
import type { Found } from './mirror-conflict.ts';
import type { MirrorChange } from './mirror-step.ts';
import { planMissing, receivedDeletions, withCause, type MirrorFacts } from './missing-objects.ts';
import { openReplays, replay, restoreAtHome, type ReplayWrite } from './write-replay.ts';
import { altersObject } from './rollback.ts';
import { publishedNamespace, rangeOf } from './published-keys.ts';
import { createMirrorWriter, type MirrorWriterDependencies } from './mirror-writer.ts';

/** Changes that could not be written are requested again after this time. */
const RETRY_MS = 15_000;
/** A mirrored object that has disappeared here is requested again after this time. */
const REPAIR_DELAY_MS = 1_000;
/** The maximum number of keys in one request. */
const KEYS_LIMIT = 5_000;

export interface SubscriberDependencies extends MirrorWriterDependencies {
  readonly writeLate: ReplayWrite;
  readonly log: Logger;
}

/** A namespace whose list has arrived and some of whose objects are still in transit. */
interface Arriving extends Pick<Comparison, 'mayBeRestored' | 'unknown' | 'shadowed'> {
  readonly facts: MirrorFacts;
  /** The keys that the list lacks, and that no change has named since. */
  readonly lacking: Set<string>;
  readonly term: number;
  readonly epoch: number;
  readonly missing: Set<string>;
  readonly refused: Map<string, string>;
  /** Set if the incoming objects may be older than the mirrors: the changes so far, withheld until all are compared. */
  readonly withheld: Map<string, Change> | undefined;
}

type List = Extract<PublisherMessage, { type: 'list' }>;
type Changes = Extract<PublisherMessage, { type: 'changes' }>;

/** Resolves when the other zone ends the stream. Rejects when the stream breaks or nothing can be written. */
export async function mirrorZone(
  deps: SubscriberDependencies,
  zone: string,
  connection: MessageStream,
): Promise<void> {
  const { store, objects, clock, log } = deps;
  const records = store.view;
  const write = createMirrorWriter(deps);
  const self = ownZone(records) ?? '';
  let cursor: StreamCursor | undefined = cursorRecords.at(zone).read(records);
  const synced = new Map(Object.entries(syncedNamespacesOf(records, zone)));
  const lists = new Map<string, Map<string, { revision: number; uid: string }>>();
  const arriving = new Map<string, Arriving>();
  const held = new Set<string>();
  /** The namespaces that the home zone would roll back. */
  const frozen = new Set<string>();
  /** The namespaces whose list has another term than this zone's charter. */
  const ofOtherTerm = new Set<string>();
  const adopting = new Set<string>();
  const timers = new Map<string, Timer>();

  const ask = (request: SubscriberMessage): Promise<void> => connection.send(request);
  const askAgain = (namespace: string, afterMs = RETRY_MS): void => {
    timers.get(namespace)?.cancel();
    // Ignore send errors: a broken stream ends the receive loop below anyway.
    const again = (): void => void ask({ type: 'list', namespace }).catch(() => undefined);
    timers.set(namespace, clock.setTimer(afterMs, again));
  };

  const factsOf = ({ deleted }: PublisherMessage): MirrorFacts => ({
    view: objects.view,
    records,
    home: zone,
    deleted: new Map(deleted),
  });

  const writeHere = async (changes: readonly MirrorChange[]): Promise<void> => {
    await write.changes({ teller: zone, changes, last: [], isAdopting: () => false });
  };
  const storeSynced = (): Promise<void> => {
    const now: SyncedNamespaces = Object.fromEntries(
      [...synced].sort(([a], [b]) => (a < b ? -1 : 1)),
    );
    const puts = updateSyncedNamespaces(records, zone, now);
    const hasChanges = puts.length > 0 && cursor !== undefined;
    return write.records(hasChanges ? [...puts, cursorRecords.at(zone).put(cursor!)] : puts);
  };
  const setSynced = (namespace: string, term: number, epoch: number): Promise<void> => {
    synced.set(namespace, [term, epoch]);
    return storeSynced();
  };
  const hasMissedEnd = (namespace: string): boolean => {
    const [term = 0] = synced.get(namespace) ?? [];
    return term > 0 && term < (spreadOf(records, namespace)?.since ?? 0);
  };
  /** The term of an earlier spread stays, because it shows that this zone has never had a mirror of the present one. */
  const setOutOfSync = (namespace: string, epoch: number): Promise<void> =>
    setSynced(namespace, hasMissedEnd(namespace) ? synced.get(namespace)![0] : 0, epoch);

  const report = async (namespace: string, found: Found): Promise<void> => {
    const { home } = spreadOf(records, namespace) ?? {};
    // Only the home zone's list has objects, so a third zone's list resolves no conflict.
    if (home !== zone && home !== self) return;
    const change = conflictChange(self, namespace, found);
    if (records.get(change.key)?.value === change.value) return;
    await writeHere([change]);
    if (change.value === undefined) return;
    log.warn('a namespace is only partly mirrored', { namespace, zone, why: change.value });
  };

  /**
   * Writes the withheld changes, unless they would roll back a mirrored object. Resolves with whether they were
   * written.
   */
  const review = async (namespace: string, list: Arriving): Promise<boolean> => {
    const changes = [...(list.withheld?.values() ?? [])];
    const altered = [...changes, ...[...list.lacking].map((key) => ({ key, revision: 0 }))]
      .filter((change) => altersObject(objects.view, records, change))
      .map(({ key }) => key);
    if (altered.length > 0) {
      await report(namespace, { lacking: altered, isRollback: true });
      askAgain(namespace);
      return false;
    }
    frozen.delete(namespace);
    const isAdopting = (): boolean => adopting.has(namespace);
    const refused = await write.changes({ teller: zone, changes, last: [], isAdopting });
    refused.forEach((why, key) => list.refused.set(key, why));
    return true;
  };

  /** Whether something is left to do that only another list resumes, although the namespace is in sync. */
  const needsList = (namespace: string): boolean => {
    if (spreadOf(records, namespace)?.home !== zone) return false;
    const { shadowed, lacking } = conflictOf(records, self, namespace) ?? {};
    const hasReplays = openReplays(objects.view, records, namespace, zone).length > 0;
    return shadowed !== undefined || lacking !== undefined || hasReplays;
  };

  /** Removes or restores what the list lacks. Resolves with the objects that wait for a user's decision. */
  const settleMissing = async (namespace: string, list: Arriving): Promise<readonly string[]> => {
    const { facts, lacking } = list;
    await writeHere(receivedDeletions(facts));
    const { removals, restored, held: undecided } = planMissing(facts, lacking);
    const lost = lostMirrors(records).filter((key) => namespaceOf(key) === namespace);
    const spent = [...lost.map(storeKey), acceptedKey(namespace)];
    const isHome = spreadOf(records, namespace)?.home === zone;
    await writeHere([...removals, ...(isHome ? spent : []).map((key) => ({ key, revision: 0 }))]);
    const origins = await restoreAtHome(facts, restored, deps.writeLate);
    await writeHere([...origins.values()]);
    if (origins.size > 0) {
      const about = { namespace, home: zone, objects: [...origins.keys()].slice(0, 5).join() };
      log.warn(
        'created objects again that the home zone lacked, and that nobody had deleted',
        about,
      );
    }
    return [...undecided, ...restored.filter((key) => !origins.has(key))];
  };

  /** Called once all requested objects have arrived. */
  const finish = async (namespace: string, list: Arriving): Promise<void> => {
    arriving.delete(namespace);
    if (list.withheld !== undefined && !(await review(namespace, list))) return;
    const { mayBeRestored, refused, unknown, shadowed, term, epoch } = list;
    const lacking = await settleMissing(namespace, list);
    await report(namespace, { refused, unknown, shadowed, lacking });
    const isInDoubt = mayBeRestored && lacking.length > 0;
    if (refused.size === 0 && !isInDoubt) await setSynced(namespace, term, epoch);
    else if (refused.size > 0) {
      // Accept the home zone's new epoch, although some objects could not be written yet.
      if (!isInDoubt && synced.has(namespace)) await setOutOfSync(namespace, epoch);
      askAgain(namespace);
    }
    for (const one of openReplays(objects.view, records, namespace, zone)) {
      const outcome = await replay(one, deps.writeLate);
      if (outcome === undefined) break;
      await writeHere(outcome);
    }
    if (needsList(namespace)) askAgain(namespace);
  };

  const listed = async (message: List): Promise<void> => {
    const { namespace, term, epoch, keys, isLast, isAdopting } = message;
    const list = lists.get(namespace) ?? new Map<string, { revision: number; uid: string }>();
    for (const [key, revision, uid] of keys) list.set(key, { revision, uid });
    lists.set(namespace, list);
    if (!isLast) return;
    lists.delete(namespace);
    const spread = spreadOf(records, namespace);
    // The zone with the older charter will learn the newer one, and then a new list is sent.
    if (spread?.term === term) ofOtherTerm.delete(namespace);
    else ofOtherTerm.add(namespace);
    if (spread?.term !== term || !isSpreadTo(records, namespace, zone)) return;
    if (isAdopting) adopting.add(namespace);
    else adopting.delete(namespace);
    const kinds = kindsAgreedBy(records, namespace, [self]).filter((kind) =>
      message.kinds?.includes(kind),
    );
    await handOver({ ...deps, write: writeHere }, { message, home: zone, kinds, keys: list });
    const known = synced.get(namespace);
    const isSameLog = known === undefined || known[1] === epoch;
    const mayRollBack =
      !isSameLog && spread.home === zone && records.get(acceptedKey(namespace)) === undefined;
    if (mayRollBack) frozen.add(namespace);
    else frozen.delete(namespace);
    const compared = compare(objects.view, records, {
      teller: zone,
      namespace,
      isHome: spread.home === zone,
      keys: list,
      kinds,
      isAdopting,
      isSameLog,
    });
    const { conflicts, wanted } = compared;
    if (conflicts.length > 0) {
      held.add(namespace);
      await report(namespace, { conflicts });
      askAgain(namespace);
      return;
    }
    held.delete(namespace);
    // The cursor does not cover the objects of a newly agreed kind. If the stream breaks, they must be listed again.
    if (known?.[0] === term && isSameLog && wanted.some(isOfOptionalKind))
      await setOutOfSync(namespace, epoch);
    const withheld = mayRollBack ? new Map<string, Change>() : undefined;
    const missing = new Set(wanted);
    const next: Arriving = {
      ...compared,
      facts: { ...factsOf(message), hasMissedEnd: hasMissedEnd(namespace) },
      lacking: new Set(compared.lacking),
      term,
      epoch,
      missing,
      refused: new Map(),
      withheld,
    };
    arriving.set(namespace, next);
    if (wanted.length === 0) await finish(namespace, next);
    for (let at = 0; at < wanted.length; at += KEYS_LIMIT) {
      await ask({ type: 'want', keys: wanted.slice(at, at + KEYS_LIMIT) });
    }
  };

  const changed = async (message: Changes): Promise<void> => {
    const { changes, epoch, reached } = message;
    const facts = factsOf(message);
    const about = changes.map((change) => ({
      change,
      namespace: publishedNamespace(records, zone, change.key) ?? '',
    }));
    // Replica counts are never withheld: Services need to know what runs in the other zone even while a rollback is
    // pending.
    const isWithheld = ({ change, namespace }: (typeof about)[number]): boolean =>
      frozen.has(namespace) && !change.key.startsWith(ALL_COUNTS_PREFIX);
    for (const { change, namespace } of about.filter(isWithheld)) {
      arriving.get(namespace)?.withheld?.set(change.key, change);
    }
    const taken = about.filter(
      (one) => one.namespace !== '' && !held.has(one.namespace) && !isWithheld(one),
    );
    const next = reached === undefined ? cursor : { epoch, revision: reached };
    const refused = await write.changes({
      teller: zone,
      changes: taken.flatMap(({ change }) => withCause(facts, change)),
      last: next === undefined || next === cursor ? [] : [cursorRecords.at(zone).put(next)],
      isAdopting: (namespace) => adopting.has(namespace),
    });
    cursor = next;
    for (const { change, namespace } of about) {
      const list = arriving.get(namespace);
      const why = refused.get(change.key);
      if (list !== undefined) {
        list.missing.delete(change.key);
        if (change.value !== undefined) list.lacking.delete(change.key);
        if (why === undefined) list.refused.delete(change.key);
        else list.refused.set(change.key, why);
        if (list.missing.size === 0) await finish(namespace, list);
      } else if (why !== undefined && !ofOtherTerm.has(namespace)) {
        // Mark the namespace as out of sync, so that the next list recovers the missing changes.
        await setOutOfSync(namespace, epoch);
        askAgain(namespace, 0);
      } else if (held.has(namespace) && change.key === placementKey(namespace)) {
        askAgain(namespace, 0);
      }
    }
  };

  const stop = store.watch(acceptedPrefix, prefixEnd(acceptedPrefix), records.revision(), {
    events: (_revision, events) => {
      for (const { type, kv } of events) {
        if (type === 'put') askAgain(kv.key.slice(acceptedPrefix.length), 0);
      }
    },
    ended: () => undefined,
  });
  // An operator may have accepted deletions while no stream was open.
  for (const { key } of rangeOf(records, acceptedPrefix)) {
    askAgain(key.slice(acceptedPrefix.length), 0);
  }
  for (const namespace of synced.keys()) if (needsList(namespace)) askAgain(namespace);
  const repair = (key: ObjectKey): void => {
    const namespace = namespaceOf(key);
    const isInSync = spreadOf(records, namespace)?.home === zone && synced.has(namespace);
    // A Job's time to live may end here before it does in the home zone.
    if (isInSync && key.kind !== 'Job') askAgain(namespace, REPAIR_DELAY_MS);
  };
  lostMirrors(records).forEach(repair);
  const stopRepairs = objects.view.watch('all', ({ key, object }) => {
    if (object === undefined && readOrigin(records, storeKey(key)) !== undefined) repair(key);
  });
  try {
    for await (const message of connection.receive<PublisherMessage>(publisherMessage)) {
      await (message.type === 'list' ? listed(message) : changed(message));
    }
  } finally {
    stop();
    stopRepairs();
    for (const timer of timers.values()) timer.cancel();
  }
}

function isOfOptionalKind(key: string): boolean {
  const kind = parseStoreKey(key)?.kind;
  return kind !== undefined && isOptionalKind(kind);
}

const placementKey = (namespace: string): string =>
  storeKey({ kind: 'Placement', namespace, name: PLACEMENT_NAME });
