// Appends the writes that this peer's API has served to the change histories of their namespaces, in batches.

import type { Store } from '../../../consensus/index.ts';
import { mapConcurrently, spawnLoop, type Clock, type Spawn } from '../../../runtime/index.ts';
import {
  CHANGES_LIMIT,
  extendHistory,
  historyRecords,
  ZONE_HISTORY,
} from '../../objects/history/change-history.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { changeOf, type UserWrite } from '../../objects/history/recorded-writes.ts';

/** The writes of one `apply` become one write of the history. */
const BATCH_MS = 1_000;
const RETRY_MS = 2_000;
const ATTEMPTS_LIMIT = 15;
/** Beyond this many waiting writes, further ones are not recorded. */
const PENDING_LIMIT = 5_000;
const CONCURRENCY = 16;

export interface HistoryDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly view: ObjectView;
  readonly clock: Clock;
}

interface Pending {
  readonly writes: (readonly [write: UserWrite, timeMs: number])[];
  attempts: number;
}

/** Returns the function that takes each write. The history is best effort: a crash loses the last second. */
export function startHistoryWriter(
  { store, view, clock }: HistoryDependencies,
  spawn: Spawn,
): (write: UserWrite) => void {
  const pending = new Map<string, Pending>();
  let pendingCount = 0;

  /** Resolves with whether the history has the writes now. */
  const append = async (name: string, writes: Pending['writes']): Promise<boolean> => {
    const record = historyRecords.at(name);
    const { uid = '', deletionTimestamp } = view.get('Namespace', '', name)?.metadata ?? {};
    const namespaceUid = name === ZONE_HISTORY ? name : uid;
    const stored = record.read(store.view);
    const changes = extendHistory(
      stored?.namespaceUid === namespaceUid ? stored.changes : [],
      writes.flatMap(([write, timeMs]) => changeOf(write, timeMs, view) ?? []),
    );
    const isKept = namespaceUid !== '' && deletionTimestamp === undefined && changes.length > 0;
    const transaction = record.swap(store.view, isKept ? { namespaceUid, changes } : undefined);
    if (transaction.success.length === 0) return true;
    const written = await store.transact(transaction);
    return written.ok && written.value.succeeded;
  };

  const flush = async ([name, batch]: readonly [string, Pending]): Promise<void> => {
    const writes = [...batch.writes];
    if (!(await append(name, writes)) && ++batch.attempts < ATTEMPTS_LIMIT) return;
    const rest = batch.writes.filter((one) => !writes.includes(one));
    pendingCount -= batch.writes.length - rest.length;
    if (rest.length === 0) pending.delete(name);
    else pending.set(name, { writes: rest, attempts: 0 });
  };

  const loop = spawnLoop(spawn, 'change-history', {
    step: async () => {
      await mapConcurrently([...pending], CONCURRENCY, flush);
      return pending.size === 0 ? undefined : RETRY_MS;
    },
  });

  return (write) => {
    if (pendingCount >= PENDING_LIMIT) return;
    const { namespace = '', name = '' } = write.after.metadata ?? {};
    if (pending.size === 0) loop.debounce(BATCH_MS);
    // The deletion of a namespace also starts a flush of its own history, which removes that.
    if (write.kind === 'Namespace' && write.isDeletion && !pending.has(name))
      pending.set(name, { writes: [], attempts: 0 });
    const key = namespace || ZONE_HISTORY;
    const batch = pending.getOrInsertComputed(key, () => ({ writes: [], attempts: 0 }));
    batch.writes.push([write, clock.wallMs()]);
    if (batch.writes.length > CHANGES_LIMIT) batch.writes.shift();
    else pendingCount++;
  };
}
