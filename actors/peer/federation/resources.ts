// The API resources of federation, as this machine serves them.

import type { ExtraResource } from '../../api/extra-resources.ts';
import type { PeerParts } from '../peer-parts.ts';
import { evacuations } from './evacuation-resource.ts';
import { zones, zoneFederations } from './zone-resource.ts';
import { acceptances } from './acceptance-resource.ts';
import { unreplicatedWriteResource } from './unreplicated-writes-resource.ts';
import { zoneChanges } from './zone-change-resource.ts';
import { zoneStatusOf } from './open-links.ts';
import { federate, type FederationRequest } from './federating.ts';
import type { Prepared } from '../host/host-preparation.ts';

export function zoneResources(prepared: Prepared, deps: PeerParts): readonly ExtraResource[] {
  const { identity, clock, credentials } = prepared;
  const tie = (request: FederationRequest) => federate(request, deps, identity, clock);
  const ownStatus = () => zoneStatusOf(deps.mesh, deps.store, credentials.current().zone);
  const ports = { ...deps, clock, zone: credentials.current().zone, ownStatus, federate: tie };
  const ofCharter = [zones(ports), zoneFederations(ports), zoneChanges(deps)];
  return [...ofCharter, evacuations(deps), acceptances(ports), unreplicatedWriteResource(ports)];
}
