// Lists the duties of this folder, for the peer to run.

import type { Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import type { DutyDefinition, DutyNeed } from '../../duties/duty.ts';
import { createOfferCache, type OfferDependencies } from '../distribution/offer-cache.ts';
import { whileFederated } from '../while-federated.ts';
import { assignmentController } from './assignment-controller.ts';
import { followingCronJobController } from './following-cron-jobs.ts';
import { createBallots } from './schedule-votes.ts';
import { hasKeys, type Controller } from '../../duties/controller.ts';

export interface JobDependencies extends Pick<OfferDependencies, 'clock' | 'offerHere'> {
  readonly store: Store;
  readonly objects: Objects;
  /** Decides when a run is due, as in a single zone. */
  readonly cronJobController: Controller;
  readonly federation: Pick<FederationLinks, 'zones' | 'open' | 'handle'>;
}

export function jobDuties(deps: JobDependencies): readonly DutyDefinition[] {
  const { store, objects } = deps;
  const federated = whileFederated(store);
  return [
    assignmentController(store, createOfferCache({ ...deps, records: store.view })),
    followingCronJobController(store, createBallots(deps), deps.cronJobController),
  ].map((controller) => {
    let isNeeded = false;
    const need: DutyNeed = {
      exists: () => (isNeeded ||= hasKeys(controller, objects.view)),
      watch: (changed) => {
        const stops = [
          federated.watch(changed),
          objects.view.watch(controller.awaits!, ({ previous }) => {
            if (!isNeeded && previous === undefined && federated.exists()) changed();
          }),
        ];
        return () => stops.forEach((stop) => stop());
      },
    };
    return { ...controllerDuty(controller, objects), need };
  });
}
