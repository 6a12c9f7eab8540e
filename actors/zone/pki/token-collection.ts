// Removes join tokens from the log a week after they expired, at the leader.

import type { Store } from '../../../consensus/index.ts';
import type { Clock, Timer } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { watchAlways } from '../../objects/store/resumable-watch.ts';
import { parseToken, tokensEnd, tokensPrefix } from './records.ts';

/** An expired token is kept for this long, so that a late joiner learns that it has expired. */
const RETENTION_MS = 7 * 86_400_000;
/** Checked at least this often, since the wall clock may be changed. */
const CHECK_INTERVAL_MS = 3_600_000;
/** A failed deletion is tried again after this time. */
const RETRY_MS = 5_000;
/** The most tokens deleted by one transaction; the rest follows at once. */
const DELETED_AT_ONCE = 64;

/** Starts deleting expired tokens. Returns a function that stops the deletion. */
export function collectTokens(store: Store, clock: Clock): () => void {
  let timer: Timer | undefined;
  let isDeleting = false;
  let isStopped = false;

  const scheduleCheck = (delayMs: number): void => {
    timer?.cancel();
    timer = clock.setTimer(delayMs, check);
  };

  const check = (): void => {
    if (isStopped || isDeleting || store.status().role !== 'leader') return;
    const nowMs = clock.wallMs();
    const all = store.view.range(tokensPrefix, tokensEnd).kvs;
    const dueMs = all.map(({ value }) => parseToken(value).expiresAtMs + RETENTION_MS);
    const due = all.filter((_, i) => dueMs[i]! <= nowMs).slice(0, DELETED_AT_ONCE);
    if (due.length === 0) {
      if (all.length > 0) scheduleCheck(Math.min(CHECK_INTERVAL_MS, Math.min(...dueMs) - nowMs));
      return;
    }
    isDeleting = true;
    const success = due.map(({ key }) => ({ type: 'delete', key }) as const);
    const deletion = { compare: [], success };
    void store.transact(deletion, inNameOf({ type: 'leader' })).then((deleted) => {
      isDeleting = false;
      if (!isStopped) scheduleCheck(deleted.ok ? 0 : RETRY_MS);
    });
  };

  const stops = [
    store.onStatus(check),
    watchAlways(store, tokensPrefix, tokensEnd, { events: check, skipped: check }),
  ];
  check();
  return () => {
    isStopped = true;
    timer?.cancel();
    stops.forEach((stop) => stop());
  };
}
