// Zones below the oldest format level are named by the doctor.

import { deepEqual, match } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../actors/objects/federation/charter.ts';
import { federationFindings } from '../../../../actors/resources/federation/federation-findings.ts';
import type { ZoneObservation } from '../../../../mesh/index.ts';
import { testCharter } from '../stored-values.ts';
import { recordsOf, viewOf } from '../view-of.ts';

const records = recordsOf({
  [ownZoneKey]: 'here',
  [charterKey]: testCharter({
    zones: { here: {}, four: {} },
  }),
});
const observed = (name: string, level?: number): ZoneObservation =>
  ({ name, isReachable: false, sinceMs: 0, report: level && { level } }) as ZoneObservation;

describe('zones below format level 5', () => {
  it('are a fault at once, with the steps of the upgrade as the remedy', () => {
    const zones = [{ ...observed('four', 4), isTooOld: true as const }];
    const findings = federationFindings(viewOf([]), records, zones, 0, 0);
    deepEqual(
      findings.map(({ about, severity }) => [about, severity]),
      [['four', 'fault']],
    );
    match(findings[0]!.remedy!, /0\.5\.0.*skein upgrade finish/);
  });
});
