// Lists all duties of this folder, for the peer to run.

import type { Store } from '../../../../consensus/index.ts';
import { createPortWatch } from '../../../objects/routing/port-watch.ts';
import type { Objects } from '../../../objects/objects.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import type { DutyDefinition } from '../../duties/duty.ts';
import { loadBalancerController } from './load-balancer-controller.ts';
import { podRangeController, type Membership } from './pod-range-controller.ts';
import { serviceAddressController } from './service-address-controller.ts';
import { serviceRangeController } from './service-range-controller.ts';
import { virtualIpController } from './virtual-ip-controller.ts';
import type { RemoteAddresses } from '../../../objects/global-dns/public-addresses.ts';

export const addressingDuties = (
  store: Pick<Store, 'view' | 'watch'>,
  objects: Objects,
  membership: Membership,
  /** The ports of this peer, which are assumed to be those of all peers. */
  ownPorts: readonly number[] = [],
  remote?: RemoteAddresses,
): readonly DutyDefinition[] => [
  ...[
    serviceRangeController(store.view),
    serviceAddressController,
    podRangeController(store, membership),
    loadBalancerController(store, createPortWatch(store, objects.view), ownPorts, remote),
  ].map((controller) => controllerDuty(controller, objects)),
  controllerDuty(virtualIpController(store.view), objects),
];
