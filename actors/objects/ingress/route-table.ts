// One table of everything that is answered by HTTP: Ingresses, and the routes of Gateways. Pure.

import type { ObjectView } from '../objects.ts';
import type { Certificate } from './certificates.ts';
import { gatewayTable } from './gateway/gateway-routes.ts';
import { arranged, isSamePlace, USUAL_DOORS } from './http-routes.ts';
import type { Door, HostPlace, HttpRoute, HttpRoutes, RouteOwner } from './http-routes.ts';
import { isAmong } from './host-settings.ts';
import { readIngresses } from './ingress-routes.ts';
import type { IngressTable } from './ingress-routes.ts';

/** With `node`, Gateways that ask for addresses of other machines are left out. */
export function httpRoutes(view: Pick<ObjectView, 'get' | 'list'>, node?: string): HttpRoutes {
  const ingresses = readIngresses(view);
  const gateways = gatewayTable(view, node);
  const { hosts, problems } = arranged([...ingresses.routes, ...gateways.routes], gateways.places);
  const hasIngresses = ingresses.routes.length > 0 || ingresses.fallback !== undefined;
  const doors = [...(hasIngresses ? USUAL_DOORS : []), ...gateways.doors];
  return {
    doors: distinctPorts(doors),
    hosts,
    fallback: ingresses.fallback,
    streams: gateways.streams.filter((stream) => ownerBefore(ingresses, stream) === undefined),
    certificates: distinctHosts([...ingresses.certificates, ...gateways.certificates]),
    problems: [...ingresses.problems, ...problems],
  };
}

/** An Ingress that has a certificate for its host goes before TLSRoutes, as it does before HTTPRoutes. */
function ownerBefore(
  { routes, certificates }: Pick<IngressTable, 'routes' | 'certificates'>,
  stream: HostPlace,
): RouteOwner | undefined {
  const secured = certificates.flatMap(({ hosts }) => hosts);
  return routes.find((one) => isSamePlace(one, stream) && isAmong(secured, one.host))?.owner;
}

/** Which Ingress has the place of a stream, if any. Others are not read. */
export function ingressBefore(
  view: Pick<ObjectView, 'get' | 'list'>,
  stream: HostPlace,
): RouteOwner | undefined {
  const rivals = view
    .list('Ingress')
    .filter(({ spec }) => (spec?.rules ?? []).some(({ host = '' }) => host === stream.host));
  if (rivals.length === 0) return undefined;
  const list = ((kind: 'Ingress') =>
    kind === 'Ingress' ? rivals : view.list(kind)) as typeof view.list;
  return ownerBefore(readIngresses({ get: view.get, list }), stream);
}

/** One for HTTP and one for streams. */
const distinctPorts = (doors: readonly Door[]): readonly Door[] =>
  doors
    .filter(
      (door, i) => doors.findIndex((one) => one.port === door.port && one.type === door.type) === i,
    )
    .sort((a, b) => a.port - b.port);

/** At each port, a host is shown one certificate: that of the oldest object. */
function distinctHosts(certificates: readonly Certificate[]): readonly Certificate[] {
  const taken = new Set<string>();
  return certificates.flatMap((certificate) => {
    const placeOf = (host: string): string => `${certificate.port} ${host}`;
    const hosts = certificate.hosts.filter((host) => !taken.has(placeOf(host)));
    for (const host of hosts) taken.add(placeOf(host));
    return hosts.length === 0 ? [] : [{ ...certificate, hosts }];
  });
}

/** The route of a request, by the rules that the proxy follows as well. */
export function routeOf(
  { hosts, fallback }: Pick<HttpRoutes, 'hosts' | 'fallback'>,
  host: string,
  path: string,
  port = 80,
): HttpRoute | undefined {
  const name = host.toLowerCase();
  const places = [name, name.replace(/^[^.]+/, '*'), ''];
  const own = places
    .map((place) => hosts.find((one) => one.port === port && one.host === place))
    .find(Boolean);
  return own?.routes.find((route) => matches(route, path)) ?? fallback;
}

function matches({ path: { type, path: wanted } }: HttpRoute, path: string): boolean {
  switch (type) {
    case 'exact':
      return path === wanted;
    case 'prefix':
      return wanted === '/' || `${path}/`.startsWith(`${wanted}/`);
    case 'regex':
      return new RegExp(`^(?:${wanted})`, 'i').test(path);
  }
}
