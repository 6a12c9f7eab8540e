// The API resources of federation, as this machine serves them.

import type { Clock } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { PeerParts } from '../../resources/peer-parts.ts';
import { evacuations } from '../../resources/federation/evacuation-resource.ts';
import { zones, zoneFederations } from '../../resources/federation/zone-resource.ts';
import { spreadChecks } from '../../resources/federation/spread-check-resource.ts';
import { acceptances } from '../../resources/federation/acceptance-resource.ts';
import { unreplicatedWriteResource } from '../../resources/federation/unreplicated-writes-resource.ts';
import { zoneChanges } from '../../resources/federation/zone-change-resource.ts';
import { zoneStatusOf } from '../federation/open-links.ts';
import { federate } from './federating.ts';
import type { Prepared } from './host-preparation.ts';
import type { FederationRequest } from '../../resources/federation/zone-resource.ts';

export function zoneResources(prepared: Prepared, deps: PeerParts): readonly ExtraResource[] {
  const { identity, clock, credentials } = prepared;
  return federationResources(deps, {
    clock,
    zoneName: () => credentials.current().zone,
    federate: (request) => federate(request, deps, identity, clock),
  });
}

/** What the resources need of the machine. */
interface FederationHost {
  readonly clock: Clock;
  readonly zoneName: () => string;
  readonly federate: (request: FederationRequest) => ReturnType<typeof federate>;
}

export function federationResources(
  deps: PeerParts,
  host: FederationHost,
): readonly ExtraResource[] {
  const { clock, zoneName } = host;
  const ownStatus = () => zoneStatusOf(deps.mesh, deps.store, zoneName());
  const ports = { ...deps, clock, zone: zoneName(), ownStatus, federate: host.federate };
  const ofCharter = [zones(ports), zoneFederations(ports), zoneChanges(deps), spreadChecks(ports)];
  return [...ofCharter, evacuations(ports), acceptances(ports), unreplicatedWriteResource(ports)];
}
