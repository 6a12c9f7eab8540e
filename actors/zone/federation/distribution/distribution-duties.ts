// Lists the duties of this folder, for the peer to run.

import type { DutyDefinition } from '../../duties/duty.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import { createOfferBook } from './offer-cache.ts';
import type { OfferParts } from './offer-cache.ts';
import { servingController } from './serving-controller.ts';
import { sharesController } from './distribution-controller.ts';
import { standingsDuty } from './zone-failover-actor.ts';
import type { StandingsParts } from './zone-failover-actor.ts';
import { whileTied } from '../while-federated.ts';

export type SharesParts = StandingsParts & Omit<OfferParts, 'records'>;

export function sharesDuties(parts: SharesParts): readonly DutyDefinition[] {
  const { store, objects } = parts;
  const book = createOfferBook({ ...parts, records: store.view });
  const controllers = [sharesController(store, book), servingController(store)];
  const need = whileTied(store);
  return [
    ...controllers.map((controller) => ({ ...controllerDuty(controller, objects), need })),
    standingsDuty(parts),
  ];
}
