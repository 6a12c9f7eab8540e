// The upgrade feature: shows which format level each peer supports, and raises the zone's level.

import type { Feature } from '../feature.ts';
import { membersIn } from '../../resources/health/doctor-dependencies.ts';
import { upgrades } from '../../resources/upgrade/upgrade-resource.ts';
import { levelRule } from '../../resources/upgrade/upgrade.ts';

export const upgradeFeature: Feature = {
  recordRules: () => [levelRule],
  start: ({ parts }) => ({
    resources: [upgrades({ ...parts, members: () => membersIn(parts.store) })],
  }),
};
