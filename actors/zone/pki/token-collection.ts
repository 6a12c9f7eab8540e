// Removes join tokens from the log a week after they expired, at the leader.

import type { Store } from '../../../consensus/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { tokenRecords } from './records.ts';

/** An expired token is kept for this long, so that a late joiner learns that it has expired. */
const RETENTION_MS = 7 * 86_400_000;
/** Checked at least this often, since the wall clock may be changed. */
const CHECK_INTERVAL_MS = 3_600_000;
/** A failed deletion is tried again after this time. */
const RETRY_MS = 5_000;
/** The most tokens deleted by one transaction; the rest follows at once. */
const DELETED_AT_ONCE = 64;

export const tokenCollection = (store: Store): LoopDefinition => ({
  watch: ({ wake }) => [store.onStatus(wake), tokenRecords.watch(store, wake)],
  step: async ({ clock }) => {
    if (store.status().role !== 'leader') return undefined;
    const nowMs = clock.wallMs();
    const all = [...tokenRecords.list(store.view)].map(([id, { expiresAtMs }]) => ({
      id,
      leftMs: expiresAtMs + RETENTION_MS - nowMs,
    }));
    if (all.length === 0) return undefined;
    const due = all.filter(({ leftMs }) => leftMs <= 0).slice(0, DELETED_AT_ONCE);
    if (due.length === 0) return Math.min(CHECK_INTERVAL_MS, ...all.map(({ leftMs }) => leftMs));
    const success = due.map(
      ({ id }) => ({ type: 'delete', key: tokenRecords.at(id).key }) as const,
    );
    const deleted = await store.transact({ compare: [], success }, inNameOf({ type: 'leader' }));
    return deleted.ok ? 0 : RETRY_MS;
  },
});
