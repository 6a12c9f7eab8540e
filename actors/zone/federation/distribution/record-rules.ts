// Write rules for the records of replica distribution: which duty may write which record.

import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import { zonesPrefix } from '../../../objects/federation/charter.ts';
import { sharesPrefix, standingsPrefix } from '../../../objects/federation/zone-records.ts';
import { SERVING_DUTY } from './serving-controller.ts';
import { SHARES_DUTY } from './distribution-controller.ts';
import { STANDINGS_DUTY } from './zone-failover-actor.ts';

/** The mirroring duty, which writes the records that come from the home zone and other zones. */
const FOLLOWING_DUTY = 'following';

const writtenBy = (prefix: string, duties: readonly string[]): RecordRule => ({
  prefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && duties.includes(behalf.duty)
      ? undefined
      : `it is kept by ${duties.join(' and ')}`,
});

export const sharesRules: readonly RecordRule[] = [
  writtenBy(sharesPrefix, [SHARES_DUTY, FOLLOWING_DUTY]),
  writtenBy(`${zonesPrefix}counts/`, ['deployment', SERVING_DUTY, FOLLOWING_DUTY]),
  writtenBy(standingsPrefix, [STANDINGS_DUTY]),
];
