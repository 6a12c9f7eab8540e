// Removes several pods from their node's allocation record, in the transaction that deletes them or after it.

import { atRevision, type StoreView, type Transaction } from '../../../consensus/index.ts';
import { allocationKey, readAllocation } from '../scheduling/allocation.ts';

/**
 * The update of the allocation record that must accompany the deletion of these pods; empty if they hold no resources.
 */
export function releasePods(
  records: Pick<StoreView, 'get'>,
  node: string,
  uids: readonly string[],
): Pick<Transaction, 'compare' | 'success'> {
  const key = allocationKey(node);
  const record = records.get(key);
  const held = Object.entries(readAllocation(record));
  const remaining = held.filter(([uid]) => !uids.includes(uid));
  if (record === undefined || remaining.length === held.length) return { compare: [], success: [] };
  return {
    compare: [atRevision(key, record.modRevision)],
    success: [
      remaining.length === 0
        ? { type: 'delete', key }
        : { type: 'put', key, value: JSON.stringify(Object.fromEntries(remaining)) },
    ],
  };
}
