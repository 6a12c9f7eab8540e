// Reads the Services and Ingresses of the whole cluster, which may have the hosts and ports that a project wants.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { ZONE_SETTINGS } from '../../client/api/collection.ts';
import { unlessUnavailable } from '../../shell/failure.ts';
import type { Application } from '../translate/context.ts';
import type { ProjectObjects } from './project-objects.ts';

/** A part is undefined for a user who may not read it. Then the summary of the deployment finds a conflict. */
export interface ClusterRoutes {
  readonly ingresses?: readonly Ingress[] | undefined;
  /** Also undefined if each Service gets an address of its own, and so shares no port. */
  readonly services?: readonly Service[] | undefined;
}

export async function readClusterRoutes(
  { api }: ProjectObjects,
  app: Application,
): Promise<ClusterRoutes> {
  const routes = app.services.flatMap((service) => service.routes);
  if (!routes.some(({ kind, spec }) => kind === 'Ingress' || spec?.type === 'LoadBalancer'))
    return {};
  const [ingresses, services, network] = await Promise.all([
    unlessUnavailable(api.ingresses('').list()),
    unlessUnavailable(api.services('').list()),
    unlessUnavailable(api.networks.get(ZONE_SETTINGS)),
  ]);
  const sharesPorts = network?.spec.pool.length === 0 && network.spec.loadBalancers !== 'others';
  return { ingresses, services: sharesPorts ? services : undefined };
}
