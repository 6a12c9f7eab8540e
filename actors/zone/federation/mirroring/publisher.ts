// The publisher: streams the changes in spread namespaces to another zone, with one stream per subscribing zone.
//
//   store --watch--> changed keys --their value at send time--> changes --> the other zone
//
// Changes to a key are coalesced: only its latest value is sent. So a slow zone blocks no writer, and the only thing
// that grows is a bounded set of keys.

import { epochOf, prefixEnd, type KeyValue, type Store } from '../../../../consensus/index.ts';
import type { MessageStream } from '../../../../mesh/index.ts';
import { SkeinError, wait, type Clock } from '../../../../runtime/index.ts';
import { adoptsAt, PLACEMENT_NAME } from '../../../kinds/skein/placement.ts';
import type { StreamCursor, SyncedNamespaces } from '../../../objects/federation/mirror-cursors.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { parseStoreKey } from '../../../objects/store/object-keys.ts';
import { isClosed } from '../../../objects/store/sealing/closed-secret.ts';
import { SECRETS_PREFIX } from '../../../objects/store/sealing/sealing-store.ts';
import { charterKey, ownZone, spreadOf } from '../../../objects/federation/charter.ts';
import { deletedUids, deletionsIn } from '../../../objects/federation/deletion-records.ts';
import { isOptionalKind } from '../../../objects/federation/mirrored-kinds.ts';
import { kindsAgreedBy, kindsReport } from '../../../objects/federation/optional-kinds.ts';
import {
  subscriberMessage,
  type SubscriberMessage,
  type Change,
  type PublisherMessage,
} from './change-stream.ts';
import { knownOf } from './former-home.ts';
import {
  publishedNamespace,
  prefixesOf,
  rangeOf,
  spreadTo,
  publishedValue,
} from './published-keys.ts';
import { createWake } from './wakeup.ts';

/** If more keys than this have changed, they are dropped and all namespaces are listed again. */
const CHANGED_LIMIT = 50_000;
/** The maximum number of keys in one page of a list. */
const KEYS_LIMIT = 5_000;
/** A message has at most this many changes, and ends once it reaches `MESSAGE_LENGTH_LIMIT`. */
const CHANGES_LIMIT = 40;
const MESSAGE_LENGTH_LIMIT = 256 * 1024;
/** Changes to a key within this time are coalesced. */
const PAUSE_MS = 20;
/** The timeout of the quorum read that precedes a list. */
const BARRIER_TIMEOUT_MS = 2_000;

export interface PublisherDependencies {
  readonly store: Store;
  readonly view: Pick<ObjectView, 'get' | 'parsed'>;
  readonly clock: Clock;
}

const uidOf = (kv: KeyValue, view: Pick<ObjectView, 'parsed'>): string =>
  parseStoreKey(kv.key) === undefined ? '' : view.parsed(kv).metadata.uid;

/** Resolves when the other zone ends the stream. Errors: unavailable (no quorum, or no key for a Secret). */
export async function publishToZone(
  deps: PublisherDependencies,
  zone: string,
  connection: MessageStream,
  from: { readonly place?: StreamCursor | undefined; readonly covered: SyncedNamespaces },
): Promise<void> {
  const { store, view, clock } = deps;
  const records = store.view;
  const { wake, asleep } = createWake();
  const epoch = epochOf(records);
  const self = ownZone(records) ?? '';
  const isKnown = from.place?.epoch === epoch;
  /** The namespaces that the other zone has mirrored completely, with their terms. */
  const synced = new Map(
    Object.entries(from.covered).flatMap(([namespace, [term, of]]) =>
      isKnown && of === epoch ? [[namespace, term]] : [],
    ),
  );
  const changed = new Set<string>();
  let reached = isKnown ? from.place.revision : records.revision();
  let ended: unknown;
  /** Whether changes that were not yet sent have been compacted. */
  let isBehind = false;

  const kindsIn = (namespace: string) => kindsAgreedBy(records, namespace, [self, zone]);
  /** The namespace of a key that the other zone may have. */
  const namespaceOf = (key: string): string | undefined => {
    const namespace = publishedNamespace(records, self, key);
    const kind = namespace === undefined ? undefined : parseStoreKey(key)?.kind;
    const isAgreed =
      kind === undefined || !isOptionalKind(kind) || kindsIn(namespace!).includes(kind);
    return isAgreed ? namespace : undefined;
  };
  /** A namespace is listed again when one of the two zones has changed its optional kinds. */
  const relistIfReport = (key: string): void => {
    const namespace = kindsReport.namespaceOf(key);
    if (namespace === undefined || spreadOf(records, namespace)?.isHome !== true) return;
    if (![self, zone].some((one) => key === kindsReport.key(one, namespace))) return;
    synced.delete(namespace);
    wake();
  };
  const note = (key: string): void => {
    if (changed.size < CHANGED_LIMIT) changed.add(key);
    else synced.clear();
  };
  let stopWatch = (): void => undefined;
  const watch = (): void => {
    stopWatch = store.watch('/', prefixEnd('/'), reached, {
      events: (revision, events) => {
        reached = revision;
        for (const { kv } of events) {
          if (kv.key === charterKey) wake();
          relistIfReport(kv.key);
          const namespace = namespaceOf(kv.key);
          if (namespace === undefined || !synced.has(namespace)) continue;
          note(kv.key);
          wake();
        }
      },
      ended: (reason) => {
        if (reason === 'stopped') ended = new SkeinError('stopped', 'this peer is shutting down');
        else isBehind = true;
        wake();
      },
    });
  };

  const send = (message: PublisherMessage): Promise<void> => connection.send(message);

  const list = async (namespace: string, term: number): Promise<void> => {
    const current = await store.barrier(BARRIER_TIMEOUT_MS);
    if (!current.ok) throw current.error;
    const isHome = spreadOf(records, namespace)?.isHome === true;
    const kinds = isHome ? [...kindsIn(namespace)] : [];
    const keys = prefixesOf(self, namespace, isHome, kinds)
      .flatMap((prefix) => rangeOf(records, prefix))
      .filter((kv) => publishedValue(kv, view) !== undefined)
      .map((kv) => [kv.key, kv.modRevision, uidOf(kv, view)] as [string, number, string]);
    const deleted = isHome && [...deletionsIn(records, namespace)];
    synced.set(namespace, term);
    const placement = view.get('Placement', namespace, PLACEMENT_NAME);
    const known = isHome ? knownOf(records, namespace, zone) : { known: 0 };
    const about = { type: 'list', epoch, namespace, term, kinds, ...known } as const;
    for (let at = 0; at === 0 || at < keys.length; at += KEYS_LIMIT) {
      const isLast = at + KEYS_LIMIT >= keys.length;
      await send({
        ...about,
        isAdopting: adoptsAt(placement, zone),
        keys: keys.slice(at, at + KEYS_LIMIT),
        ...(isLast && deleted && { deleted }),
        isLast,
      });
    }
  };

  const changeOf = (key: string): Change => {
    const kv = publishedValue(records.get(key), view);
    if (kv === undefined) return { key, revision: records.revision() };
    if (key.startsWith(SECRETS_PREFIX) && isClosed(view.parsed(kv))) {
      throw new SkeinError('unavailable', 'this peer cannot decrypt Secrets now: try another peer');
    }
    return { key, revision: kv.modRevision, value: kv.value };
  };

  /** Call this in the turn in which the changes were read, so that the deletion records match them. */
  const changesMessage = (changes: Change[]): Extract<PublisherMessage, { type: 'changes' }> => {
    const deleted = changes.flatMap(({ key: at }): [string, readonly string[]][] => {
      const key = parseStoreKey(at);
      const uids = key === undefined ? [] : deletedUids(records, key);
      return uids.length === 0 ? [] : [[at, uids]];
    });
    return { type: 'changes', epoch, changes, deleted };
  };

  const publishChanges = async (): Promise<void> => {
    const upTo = reached;
    const keys = [...changed];
    changed.clear();
    let message: Change[] = [];
    let length = 0;
    for (const key of keys) {
      const next = changeOf(key);
      message.push(next);
      length += next.value?.length ?? 0;
      if (message.length < CHANGES_LIMIT && length < MESSAGE_LENGTH_LIMIT) continue;
      await send(changesMessage(message));
      message = [];
      length = 0;
    }
    await send({ ...changesMessage(message), reached: upTo });
  };

  const receiveRequests = async (): Promise<void> => {
    for await (const request of connection.receive<SubscriberMessage>(subscriberMessage)) {
      if (request.type === 'list') synced.delete(request.namespace);
      else for (const key of request.keys) if (namespaceOf(key) !== undefined) note(key);
      wake();
    }
  };

  watch();
  receiveRequests().then(
    () => {
      ended = 'closed';
      wake();
    },
    (error: unknown) => {
      ended = error;
      wake();
    },
  );
  try {
    while (ended === undefined) {
      if (isBehind) {
        isBehind = false;
        // Listing again recovers the missed changes.
        synced.clear();
        reached = records.revision();
        watch();
      }
      const shared = spreadTo(records, zone);
      for (const namespace of synced.keys()) if (!shared.has(namespace)) synced.delete(namespace);
      for (const [namespace, term] of shared) {
        if (synced.get(namespace) !== term) await list(namespace, term);
      }
      if (changed.size > 0) {
        await publishChanges();
        await wait(clock, PAUSE_MS);
      } else if (ended === undefined) await asleep();
    }
    if (ended instanceof Error) throw ended;
  } finally {
    stopWatch();
  }
}
