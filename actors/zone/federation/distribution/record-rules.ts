// Write rules for the records of replica distribution: which duty may write which record.

import type { RecordRule } from '../../../objects/store/proposed-writes.ts';
import {
  distributionPrefix,
  failoverStatesPrefix,
} from '../../../objects/federation/zone-records.ts';
import { zonesPrefix } from '../../../objects/federation/record-prefixes.ts';
import { REPORTS_DUTY } from '../mirroring/report-controller.ts';
import { RUN_ONCE_DUTY, savedStatusPrefix } from './run-once-status.ts';
import { WRITERS_DUTY } from '../writers/namespace-step.ts';
import { SERVING_DUTY } from './serving-controller.ts';
import { DISTRIBUTION_DUTY } from './distribution-controller.ts';
import { ZONE_FAILOVER_DUTY } from './zone-failover-actor.ts';

/** The mirroring duty, which writes the records that come from the home zone and other zones. */
const MIRRORING_DUTY = 'following';

const writtenBy = (prefix: string, duties: readonly string[]): RecordRule => ({
  prefix,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && duties.includes(behalf.duty)
      ? undefined
      : `only ${duties.join(' and ')} may write it`,
});

export const distributionRules: readonly RecordRule[] = [
  writtenBy(distributionPrefix, [DISTRIBUTION_DUTY, MIRRORING_DUTY]),
  writtenBy(`${zonesPrefix}counts/`, [
    'deployment',
    'disruption',
    'job',
    'zone-jobs',
    'zone-cron-jobs',
    REPORTS_DUTY,
    RUN_ONCE_DUTY,
    SERVING_DUTY,
    WRITERS_DUTY,
    MIRRORING_DUTY,
  ]),
  writtenBy(savedStatusPrefix, [RUN_ONCE_DUTY]),
  writtenBy(failoverStatesPrefix, [ZONE_FAILOVER_DUTY]),
];
