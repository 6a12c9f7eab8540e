// Follows docs/tutorials/zones.md, and checks the whole shop before, during and after the outage of its home zone.

import {
  checkShop,
  equipLaptop,
  startProbes,
  untilReleaseIsMirrored,
  ZONES,
  type Zone,
} from './shop-checks.ts';
import type { Site } from './site.ts';
import { followTutorial } from './tutorial-run.ts';

/** At each check, the chart is upgraded from each of the zones `upgrading`. */
export function followZonesTutorial(site: Site, upgrading: readonly Zone[] = ZONES): Promise<void> {
  const { powerOff, boot } = site.machine('paris');
  return followTutorial('zones', site, {
    'equip the laptop': () => equipLaptop(site),
    'start the probes': () => startProbes(site),
    'check the shop': () => checkShop(site, undefined, upgrading),
    'check the shop without paris': () => checkShop(site, 'paris', upgrading),
    'switch paris off': powerOff,
    'switch paris on': async () => {
      await boot();
      await untilReleaseIsMirrored(site);
    },
  });
}
