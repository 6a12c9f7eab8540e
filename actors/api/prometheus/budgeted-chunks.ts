// Streams a query result. Its memory counts against the budget until sent; closing the budget earlier drops the result.

import type { Clock } from '../../../runtime/index.ts';
import type { QueryBudget } from '../../promql/query-budget.ts';

/** The timeout for sending a result. It also releases the budget of a response that the client never reads. */
const SEND_TIMEOUT_MS = 300_000;

export function budgetedPieces(
  chunks: Iterator<Uint8Array>,
  budget: QueryBudget,
  clock: Clock,
): Iterable<Uint8Array> {
  budget.charge(0);
  let unsent: Iterator<Uint8Array> | undefined = chunks;
  const timer = clock.setTimer(SEND_TIMEOUT_MS, () => budget.close());
  budget.onClose(() => {
    unsent = undefined;
    timer.cancel();
  });
  function* send(): Generator<Uint8Array> {
    try {
      for (;;) {
        // Throws once the budget is closed, which aborts the response.
        budget.charge(0);
        const next = unsent!.next();
        if (next.done === true) return;
        yield next.value;
      }
    } finally {
      budget.close();
    }
  }
  return send();
}
