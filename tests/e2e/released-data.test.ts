// The data that each release has stored opens in this build. `released-data.long.test.ts` has the other stopped zones.

import { itOpensLonePeer, itOpensStoppedZone, itRestoresBackup } from '../released-data/opening.ts';

describe('the data of a release', () => {
  for (const version of ['0.1.0', '0.2.0', '0.3.0', '0.4.0', '0.5.0'] as const)
    itOpensLonePeer(version);
  for (const version of ['0.2.0', '0.3.0', '0.4.0', '0.5.0'] as const) itRestoresBackup(version);
  itOpensStoppedZone('0.1.0');
});
