// The memory and the event loop that all running queries of a peer share.

import type { Clock } from '../../runtime/index.ts';
import { MIB, QueryBudget, type Rest } from './query-budget.ts';
import { OverloadError } from './query-error.ts';

export const POOL_LIMIT_BYTES = 160 * MIB;
/** Charged for every open budget, which also bounds their number. */
const BASE_BYTES = MIB / 4;
/** How long all queries together run in one turn of the event loop. */
const SLICE_MS = 4;

/** The caller closes the budget. `user` is the account that is charged; Skein's own queries have none. */
export type OpenBudget = (workLimit: number, user?: string) => QueryBudget;

/** Resumes one query in each turn of the event loop, however many run. */
function createRest(clock: Clock): Rest {
  const waiting: (() => void)[] = [];
  let sliceEndsMs = -Infinity;
  const resumeNext = (): void => {
    sliceEndsMs = clock.monotonicMs() + SLICE_MS;
    waiting.shift()!();
    if (waiting.length > 0) clock.setTimer(0, resumeNext);
  };
  return () => {
    if (clock.monotonicMs() < sliceEndsMs) return undefined;
    return new Promise((resume) => {
      if (waiting.push(resume) === 1) clock.setTimer(0, resumeNext);
    });
  };
}

/** The largest query of the user who holds the most memory. */
function victimOf(users: ReadonlyMap<QueryBudget, string>): QueryBudget {
  const totals = new Map<string, number>();
  for (const [{ heldBytes }, user] of users) {
    totals.set(user, (totals.get(user) ?? 0) + BASE_BYTES + heldBytes);
  }
  const [largest] = [...totals].reduce((a, b) => (b[1] > a[1] ? b : a));
  return [...users.keys()]
    .filter((budget) => users.get(budget) === largest)
    .reduce((a, b) => (b.heldBytes > a.heldBytes ? b : a));
}

export function createQueryPool(clock: Clock): OpenBudget {
  const rest = createRest(clock);
  const users = new Map<QueryBudget, string>();
  let heldBytes = 0;
  const resized = (byBytes: number): void => {
    heldBytes += byBytes;
    if (byBytes <= 0) return;
    while (heldBytes > POOL_LIMIT_BYTES) {
      victimOf(users).close(
        new OverloadError(
          `the running queries of a peer need more than its limit of ${POOL_LIMIT_BYTES / MIB} MiB: try again`,
        ),
      );
    }
  };
  return (workLimit, user = '') => {
    const budget = new QueryBudget({ workLimit, rest, resized });
    users.set(budget, user);
    budget.onClose(() => {
      users.delete(budget);
      resized(-BASE_BYTES);
    });
    resized(BASE_BYTES);
    return budget;
  };
}
