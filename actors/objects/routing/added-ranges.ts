// The Service IP ranges that users add to the zone's own, as ServiceCIDRs. Pure.

import { z } from 'zod';
import { defineRecord, type StoreView } from '../../../consensus/index.ts';
import { cidrContains, parseAddress, parseCidr, type Cidr } from '../../values/cidr.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { networkOf } from './zone-network.ts';

export const SERVICE_RANGE_DUTY = 'service-range';

/** The record of added ranges. Older peers do not know it, and do not route those ranges. */
export const addedRangesKey = '/skein/added-service-ranges';

/** Each range, and whether Services may still get addresses in it. */
export type AddedRanges = Readonly<Record<string, 'open' | 'closed'>>;
export const addedRangesRecord = defineRecord<AddedRanges>(
  addedRangesKey,
  z.record(z.string(), z.enum(['open', 'closed'])),
);

export const addedRangesRule: RecordRule = {
  prefix: addedRangesKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === SERVICE_RANGE_DUTY
      ? undefined
      : `only the duty ${SERVICE_RANGE_DUTY} adds Service ranges`,
};

export const addedRanges = (records: Pick<StoreView, 'get'>): AddedRanges =>
  addedRangesRecord.read(records) ?? {};

/** The zone's own ranges come first. One range may contain another. */
export const allServiceRanges = (records: Pick<StoreView, 'get'>): readonly string[] => [
  ...networkOf(records).services,
  ...Object.keys(addedRanges(records)),
];

/** Recognises cluster IPs by the current ranges, which are parsed again only after a change. */
export function createServiceRanges(records: Pick<StoreView, 'get'>): {
  readonly has: (address: string) => boolean;
} {
  let revision: number | undefined;
  let blocks: readonly Cidr[] = [];
  return {
    has: (text) => {
      const next = records.get(addedRangesKey)?.modRevision ?? 0;
      if (revision !== next) {
        revision = next;
        blocks = allServiceRanges(records).flatMap((range) => parseCidr(range) ?? []);
      }
      const address = parseAddress(text);
      if (address === undefined) return false;
      const alone = { address, bits: address.toByteArray().length * 8 };
      return blocks.some((block) => cidrContains(block, alone));
    },
  };
}
