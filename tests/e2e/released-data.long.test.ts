// The stopped zones of the releases that `released-data.test.ts` leaves out.

import { itOpensStoppedZone } from '../released-data/opening.ts';

describe('the data of a release', () => {
  for (const version of ['0.2.0', '0.3.0', '0.4.0', '0.5.0'] as const) itOpensStoppedZone(version);
});
