// Zones below the oldest format level, with which this release exchanges nothing but heartbeats. Pure.

import { OLDEST_LEVEL } from '../../../consensus/index.ts';

export const describeOldZone = (zone: string) => ({
  title: `zone ${zone} is below format level ${OLDEST_LEVEL}, so this zone refuses its link`,
  remedy: `upgrade ${zone} to Skein 0.5.0, and run \`skein upgrade finish\` there`,
});
