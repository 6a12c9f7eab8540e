// Plans the writes that record which object claimed each host, path and certificate first. Pure.

import { unchangedKey, type StoreView } from '../../../consensus/index.ts';
import {
  CLAIMS_END,
  CLAIMS_KEY,
  claimsKeyOf,
  formatNumbers,
} from '../../objects/ingress/claims.ts';
import type { RouteTable } from '../../objects/ingress/route-table.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { NO_PLAN, type Plan } from '../duties/controller.ts';

/** The duty that records claims. It runs in every zone from bootstrap on, so it sees the very first claim. */
export const GATEWAY_DUTY = 'gateway';

export const hostClaimsRule: RecordRule = {
  prefix: CLAIMS_KEY,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === GATEWAY_DUTY
      ? undefined
      : `only the duty ${GATEWAY_DUTY} may record the order of host claims`,
};

/** The most records in one transaction. Each write wakes the duty again for the rest. */
const RECORDS_LIMIT = 100;
const BYTES_LIMIT = 1 << 20;

export function planClaims({ tickets, usage }: RouteTable, records: StoreView): Plan {
  const wanted = new Map<string, string | undefined>();
  for (const { key } of records.range(claimsKeyOf(''), CLAIMS_END).kvs) wanted.set(key, undefined);
  for (const [namespace, own] of tickets) {
    wanted.set(claimsKeyOf(namespace), formatNumbers(own));
  }
  const changed = [...wanted].filter(([key, value]) => records.get(key)?.value !== value);
  // Write `CLAIMS_KEY` last: once it exists, a claim without a ticket no longer counts as inherited from release 0.2.0.
  if (records.get(CLAIMS_KEY) === undefined) {
    const used = new Map(usage.map(({ namespace, entries }) => [namespace, entries]));
    changed.push([CLAIMS_KEY, formatNumbers(used)]);
  }
  let bytes = 0;
  const batch = changed
    .slice(0, RECORDS_LIMIT)
    .filter(([, value = ''], i) => (bytes += value.length) <= BYTES_LIMIT || i === 0);
  const compare = batch.map(([key]) => unchangedKey(records, key));
  const success = batch.map(([key, value]) =>
    value === undefined
      ? ({ type: 'delete', key } as const)
      : ({ type: 'put', key, value } as const),
  );
  return batch.length === 0 ? NO_PLAN : { writes: [], also: { compare, success } };
}
