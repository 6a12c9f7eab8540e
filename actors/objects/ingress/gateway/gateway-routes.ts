// Reads the Gateways and their routes: ports, HTTP routes, streams and certificates. Pure.

import type { ObjectView } from '../../objects.ts';
import type { Certificate } from '../certificates.ts';
import { isSamePlace } from '../http-routes.ts';
import type { Door, HostPlace, HttpRoute, StreamRoute } from '../http-routes.ts';
import { backendOf } from './backend-references.ts';
import { addressesOfNode } from '../../network/machine-ports.ts';
import { isServedAt } from './gateway-address.ts';
import { byAge, listGateway, ROUTE_KINDS } from './gateway-kinds.ts';
import type { Gateway, GatewayRoute, RouteKind } from './gateway-kinds.ts';
import { isOurs, isServed, listenersOf } from './gateway-listeners.ts';
import type { JudgedListener } from './gateway-listeners.ts';
import { isBelow, join, means } from './route-parents.ts';
import type { Attachment } from './route-parents.ts';
import { readRules } from './route-rules.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

interface GatewayTable {
  readonly routes: readonly HttpRoute[];
  readonly streams: readonly StreamRoute[];
  /** Hosts that have listeners of their own, with routes or without. */
  readonly places: readonly HostPlace[];
  readonly certificates: readonly Certificate[];
  readonly doors: readonly Door[];
}

interface ServedGateway {
  readonly gateway: Gateway;
  readonly listeners: readonly JudgedListener[];
}

export function gatewayTable(view: View, node?: string): GatewayTable {
  const here = node === undefined ? undefined : addressesOfNode(view.get('Node', '', node));
  const gateways = listGateway(view, 'Gateway')
    .filter((gateway) => isOurs(gateway, view))
    // Such a Gateway is not accepted, and its parameters may restrict it.
    .filter(({ spec }) => spec.infrastructure?.parametersRef === undefined)
    .filter((gateway) => here === undefined || isServedAt(gateway, view, here))
    .toSorted(byAge)
    .map((gateway): ServedGateway => ({ gateway, listeners: listenersOf(gateway, view) }));
  const served = gateways.flatMap(({ listeners }) => listeners.filter(isServed));
  const routes =
    gateways.length === 0
      ? []
      : ROUTE_KINDS.flatMap((kind) =>
          listGateway(view, kind).map((route) => ({ kind, route })),
        ).sort((a, b) => byAge(a.route, b.route));
  const joined = routes.map((one) => ({ ...one, places: placesOf(one, gateways, view) }));
  return {
    certificates: served.flatMap(({ certificates }) => certificates),
    doors: served.map(({ door }) => door),
    places: gateways.flatMap(({ listeners }) =>
      listeners
        .filter((one) => isServed(one) && listeners.some((other) => isNarrower(one, other)))
        .map(({ door: { port }, listener }) => ({ port, host: deep(listener.hostname!) })),
    ),
    routes: joined.flatMap(({ kind, route, places }) => {
      if (isStream(kind)) return [];
      const rules = readRules(route, kind, view);
      return places.flatMap(({ port, host }) => rules.map((rule) => ({ ...rule, port, host })));
    }),
    streams: joined.flatMap(({ kind, route, places }, i) => {
      if (!isStream(kind)) return [];
      const older = joined.slice(0, i).filter((one) => !isStream(one.kind));
      const isFree = (place: Place): boolean =>
        !older.some((one) => one.places.some((other) => isSamePlace(place, other)));
      return streamsOf(route, kind, places.filter(isFree), view);
    }),
  };
}

type StreamKind = 'TLSRoute' | 'TCPRoute';
const isStream = (kind: RouteKind): kind is StreamKind =>
  kind === 'TLSRoute' || kind === 'TCPRoute';

/** Here a star stands for more than one label, too. */
const deep = (host: string): string => host.replace(/^\*\./, '**.');

interface Place extends HostPlace {
  readonly listener: JudgedListener;
}

/** Where a route is served: at the hosts of its listeners that no narrower listener has for itself. */
function placesOf(
  { kind, route }: { readonly kind: RouteKind; readonly route: GatewayRoute },
  gateways: readonly ServedGateway[],
  view: View,
): readonly Place[] {
  return gateways.flatMap(({ gateway, listeners }) =>
    (route.spec.parentRefs ?? [])
      .filter((parent) => means(parent, route, gateway))
      .flatMap((parent): readonly Attachment[] => {
        const joined = join(parent, route, kind, gateway, listeners, view);
        return 'attachments' in joined ? joined.attachments : [];
      })
      .filter(({ listener }) => isServed(listener))
      .flatMap(({ listener, hosts }) => {
        const narrower = listeners.filter((other) => isNarrower(other, listener));
        return hosts
          .filter((host) => !narrower.some((other) => covers(other.listener.hostname!, host)))
          .map((host) => ({ listener, port: listener.door.port, host: deep(host) }));
      }),
  );
}

const covers = (wide: string, host: string): boolean => wide === host || isBelow(host, wide);

/** Whether a listener takes some hosts of another one of its port. */
const isNarrower = (one: JudgedListener, other: JudgedListener): boolean => {
  const [own = '', wide = ''] = [one.listener.hostname, other.listener.hostname];
  const isAtPort = one.door.port === other.door.port;
  return isAtPort && own !== '' && own !== wide && (wide === '' || isBelow(own, wide));
};

function streamsOf(
  { metadata, spec }: GatewayRoute,
  kind: StreamKind,
  places: readonly Place[],
  view: View,
): readonly StreamRoute[] {
  const { namespace = '', name = '' } = metadata ?? {};
  const refs = (spec.rules ?? []).flatMap(({ backendRefs = [] }) => backendRefs);
  const backends = refs.flatMap((ref) => {
    const found = backendOf(ref, kind, namespace, view);
    return 'backend' in found ? [found.backend] : [];
  });
  return places.map(({ port, host, listener: { listener } }) => ({
    owner: { kind, namespace, name },
    port,
    host,
    type:
      kind === 'TCPRoute' ? 'plain' : listener.tls?.mode === 'Passthrough' ? 'passed' : 'opened',
    backends,
  }));
}
