// Which Services a hold covers, and whether a Service has a new pod that this peer can reach. Pure.

import { wantsVirtualIp } from '../../../kinds/core/service-annotations.ts';
import { COMPOSE_PROJECT_LABEL } from '../../../kinds/pod/compose-pod.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';
import type { AwaitedService, Hold } from './hold-protocol.ts';
import type { StopSources } from './stop-plan.ts';

type Endpoint = Stored<'EndpointSlice'>['endpoints'][number];

export function coveredServices(
  view: ObjectView,
  namespace: string,
  { services, project }: Hold,
): readonly string[] {
  if (project === undefined) return services;
  const others = view.list('Service', namespace).filter(({ metadata }) => {
    const own = metadata.labels?.[COMPOSE_PROJECT_LABEL] ?? project;
    return project === '' || own === project;
  });
  return [...new Set([...services, ...others.map(({ metadata }) => metadata.name)])];
}

export const endpointsOf = (
  view: ObjectView,
  namespace: string,
  service: string,
): readonly Endpoint[] =>
  slicesOfService(view, namespace, service).flatMap(({ endpoints }) => endpoints);

/** `ready` would also be true for other pods if the Service publishes them. `stopped` are the uids of the old pods. */
export const hasLocalEndpoint = (
  view: ObjectView,
  namespace: string,
  service: string,
  stopped: readonly string[],
): boolean =>
  endpointsOf(view, namespace, service).some(
    ({ conditions = {}, targetRef }) =>
      (conditions.serving ?? conditions.ready) !== false &&
      conditions.terminating !== true &&
      !stopped.includes(targetRef?.uid ?? ''),
  );

export function isReachable(
  { view, remoteZones }: StopSources,
  namespace: string,
  { service: name, ports }: AwaitedService,
  stopped: readonly string[],
): boolean {
  if (hasLocalEndpoint(view, namespace, name, stopped)) return true;
  const service = view.get('Service', namespace, name);
  const isElsewhere = remoteZones.zones({ namespace, service: name }).some(({ pods }) => pods > 0);
  if (service?.spec?.clusterIP !== 'None') return isElsewhere;
  // A virtual IP leads to another zone only at the ports that this zone has learned.
  const needsPort = wantsVirtualIp(service) && ports.length > 0;
  return (
    isElsewhere &&
    remoteZones
      .aliases(service)
      .some(
        (alias) =>
          alias.isReady && (!needsPort || alias.ports.some(({ port }) => ports.includes(port))),
      )
  );
}

/** The names of these Services' pods in this zone, by their addresses. */
export const localPodsByAddress = (
  view: ObjectView,
  namespace: string,
  services: readonly string[],
): ReadonlyMap<string, string> =>
  new Map(
    services
      .flatMap((service) => endpointsOf(view, namespace, service))
      .flatMap(({ addresses, targetRef: { name } = {} }) =>
        name === undefined ? [] : addresses.map((address) => [address, name] as const),
      ),
  );

/** The names of the Service's pods in all zones, by the addresses at which the proxy reaches them. */
export function podsByAddress(
  { view, remoteZones }: StopSources,
  namespace: string,
  name: string,
): ReadonlyMap<string, string> {
  const service = view.get('Service', namespace, name);
  const local = endpointsOf(view, namespace, name).map(({ addresses, targetRef }) => ({
    addresses,
    pod: targetRef?.name ?? '',
  }));
  return new Map(
    [...local, ...(service === undefined ? [] : remoteZones.aliases(service))].flatMap(
      ({ addresses, pod }) => addresses.map((address) => [address, pod] as const),
    ),
  );
}
