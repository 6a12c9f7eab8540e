// Lists the duties of this folder, for the peer to run.

import type { DutyDefinition } from '../../duties/duty.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import { createOfferCache, type OfferDependencies } from './offer-cache.ts';
import { createPriceWatch } from './price-watch.ts';
import { runOnceStatusController } from './run-once-status.ts';
import { servingController } from './serving-controller.ts';
import { distributionController } from './distribution-controller.ts';
import { zoneFailoverDuty, type ZoneFailoverDependencies } from './zone-failover-actor.ts';
import { whileFederated } from '../while-federated.ts';

export type DistributionDependencies = ZoneFailoverDependencies &
  Omit<OfferDependencies, 'records'>;

export function distributionDuties(deps: DistributionDependencies): readonly DutyDefinition[] {
  const { store, objects } = deps;
  const offerCache = createOfferCache({ ...deps, records: store.view });
  const controllers = [
    distributionController(store, offerCache, createPriceWatch(deps)),
    servingController(store),
  ];
  const need = whileFederated(store);
  return [
    ...controllers.map((controller) => ({ ...controllerDuty(controller, objects), need })),
    {
      ...controllerDuty(runOnceStatusController(store), objects),
      need,
    },
    zoneFailoverDuty(deps),
  ];
}
