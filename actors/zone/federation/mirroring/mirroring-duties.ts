// Lists the duties of this folder, for the peer to run.

import type { DutyDefinition } from '../../duties/duty.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import { whileFederated } from '../while-federated.ts';
import { mirroringDuty, type MirroringDependencies } from './mirroring-actor.ts';
import { missingDependenciesController } from './missing-dependencies.ts';
import { placementStatusController } from './placement-status.ts';
import { reportController } from './report-controller.ts';
import { spreadingDuty, type SpreadingDependencies } from './spreading-actor.ts';
import { zoneAdministratorsController } from './zone-administrators.ts';

export const mirroringDuties = (
  deps: MirroringDependencies & SpreadingDependencies,
): readonly DutyDefinition[] => [
  mirroringDuty(deps),
  spreadingDuty(deps),
  ...[
    placementStatusController,
    missingDependenciesController,
    reportController,
    zoneAdministratorsController,
  ].map((controller) => ({
    ...controllerDuty(controller(deps.store), deps.objects),
    need: whileFederated(deps.store),
  })),
];
