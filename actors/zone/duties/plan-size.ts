// The limits on how much one plan of a controller may write.

import { OPERATIONS_LIMIT } from '../../../consensus/index.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import type { Plan } from './controller.ts';

/**
 * The most objects, notes and comparisons in one plan. The rest of the transaction is reserved for the fence and for
 * allocation records.
 */
export const PLAN_LIMIT = OPERATIONS_LIMIT - 8;
/** The most independent writes in one plan, so that one that fails delays only these. */
export const BURST_LIMIT = 50;

/** Takes the first of these writes; the rest follows at once. */
export const burstOf = (writes: readonly ObjectWrite[]): Plan => ({
  writes: writes.slice(0, BURST_LIMIT),
  ...(writes.length > BURST_LIMIT ? { requeueAfterMs: 0 } : {}),
});
