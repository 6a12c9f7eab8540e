// Lists the duties of this folder, for the peer to run.

import type { DutyDefinition } from '../../duties/duty.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import { whileTied } from '../while-tied.ts';
import { followingDuty } from './following-actor.ts';
import type { FollowingParts } from './following-actor.ts';
import { needsController } from './needs.ts';
import { placementStatusController } from './placement-status.ts';
import { spreadingDuty } from './spreading-actor.ts';
import type { SpreadingParts } from './spreading-actor.ts';
import { zoneAdministratorsController } from './zone-administrators.ts';

export const followingDuties = (
  parts: FollowingParts & SpreadingParts,
): readonly DutyDefinition[] => [
  followingDuty(parts),
  spreadingDuty(parts),
  ...[placementStatusController, needsController, zoneAdministratorsController].map(
    (controller) => ({
      ...controllerDuty(controller(parts.store), parts.objects),
      need: whileTied(parts.store),
    }),
  ),
];
