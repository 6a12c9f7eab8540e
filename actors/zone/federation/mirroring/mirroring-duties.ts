// Lists the duties of this folder, for the peer to run.

import type { DutyDefinition } from '../../duties/duty.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import { whileTied } from '../while-federated.ts';
import { followingDuty } from './mirroring-actor.ts';
import type { FollowingParts } from './mirroring-actor.ts';
import { needsController } from './missing-dependencies.ts';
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
