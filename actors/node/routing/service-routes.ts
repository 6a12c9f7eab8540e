// All routes of one Service on this machine: of its ports, of its aliases in other zones, and of its virtual IPs. Pure.

import type { ObjectView } from '../../objects/objects.ts';
import type { RemoteZones } from './federation/remote-zones.ts';
import { aliasRoutes, spreadRoutes } from './federation/spread-routes.ts';
import { routesOf, type EndpointHealth, type Route } from './route-table.ts';
import type { KernelServices } from './services/kernel-services.ts';
import { proxiedService } from './services/proxied-services.ts';
import { virtualIpRoutes } from './services/virtual-ip-routes.ts';

interface RouteSources {
  readonly view: ObjectView;
  readonly endpointHealth: EndpointHealth;
  readonly remoteZones: RemoteZones;
  readonly dnsAddress?: string;
  readonly kernel?: KernelServices;
}

/** `key` is the Service's NAMESPACE/NAME. */
export function routesNow(
  { view, endpointHealth, remoteZones, dnsAddress, kernel }: RouteSources,
  key: string,
): readonly Route[] {
  const [namespace, name] = key.split('/') as [string, string];
  const proxied = proxiedService(view, namespace, name);
  if (proxied === undefined) return [];
  if (dnsAddress !== undefined && proxied.service.spec?.clusterIP === dnsAddress) return [];
  const { service, slices } = proxied;
  const virtual = kernel ? virtualIpRoutes(view, remoteZones, proxied, endpointHealth) : [];
  if (!remoteZones.isSpread(namespace))
    return [...routesOf(service, slices, endpointHealth), ...virtual];
  const aliases = aliasRoutes(service, remoteZones.aliases(service));
  return [...spreadRoutes(view, remoteZones, proxied, endpointHealth), ...aliases, ...virtual];
}
