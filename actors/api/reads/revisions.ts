// Handles resourceVersion in reads: how fresh a response must be, and what happens when this peer lags.

import { prefixEnd, type Store } from '../../../consensus/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { VersionBound } from '../request/parameters.ts';
import { revisionTooLarge } from '../status.ts';
import { apiWarning, type ApiWarning } from '../warning-codes.ts';

/** How long a read waits until the leader confirms that the data is the newest. */
const BARRIER_TIMEOUT_MS = 1_000;

/** How long a read waits for a revision that another peer has applied and this peer has not. */
const CATCH_UP_TIMEOUT_MS = 3_000;

/** How fresh the answer is, and a warning if it may be outdated. */
export interface Freshness {
  /** The answer must not be older than this revision. */
  readonly atLeast: number;
  /** The text of a Warning header, when the answer may be outdated. */
  readonly warning?: ApiWarning;
}

/** Resolves with true once the replica has applied `revision`, or with false after `deadlineMs`. */
async function applied(
  store: Store,
  clock: Clock,
  revision: number,
  deadlineMs: number,
): Promise<boolean> {
  if (store.view.revision() >= revision) return true;
  return new Promise((resolve) => {
    let stop = (): void => undefined;
    const finish = (reached: boolean): void => {
      timer.cancel();
      stop();
      resolve(reached);
    };
    const timer = clock.setTimer(deadlineMs, () => finish(false));
    stop = store.watch('/', prefixEnd('/'), store.view.revision(), {
      events: (at) => {
        if (at >= revision) finish(true);
      },
      ended: () => finish(store.view.revision() >= revision),
    });
  });
}

/** The age of this peer's data in whole seconds, for messages. */
function age(store: Store): string {
  const read = store.local(Number.POSITIVE_INFINITY);
  const seconds = read.ok ? Math.ceil(read.value.ageMs / 1_000) : Number.POSITIVE_INFINITY;
  return Number.isFinite(seconds) ? `may be ${Math.max(1, seconds)}s old` : 'is of unknown age';
}

/** Waits until this peer's data is fresh enough. Throws 504 if the requested revision is not applied in time. */
export async function awaitFreshness(
  store: Store,
  clock: Clock,
  bound: VersionBound,
): Promise<Freshness> {
  if (bound.revision === 0) return { atLeast: 0 };
  if (bound.revision !== undefined) {
    if (!(await applied(store, clock, bound.revision, CATCH_UP_TIMEOUT_MS))) {
      throw revisionTooLarge(bound.revision, store.view.revision());
    }
    return { atLeast: bound.revision };
  }
  const barrier = await store.barrier(BARRIER_TIMEOUT_MS);
  if (barrier.ok) return { atLeast: barrier.value };
  const warning = apiWarning(
    'stale-read',
    `this peer cannot reach a quorum of its zone: the response ${age(store)}`,
  );
  return { atLeast: 0, warning };
}

/** The value of a Warning header (RFC 7234 section 5.5), in the form that kubectl shows. */
export const warningHeader = (text: string): string =>
  `299 - "${text.replaceAll(/[\\"]/g, '\\$&').replaceAll(/[^\x20-\x7e]/g, '?')}"`;
