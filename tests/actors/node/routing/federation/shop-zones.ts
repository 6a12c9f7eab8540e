// Two or three zones that share the namespace `shop`, with real mirroring and routing, and pods that answer in memory.

import type { Duplex } from 'node:stream';
import { serversOf } from '../../../../../actors/node/ingress/proxy-servers.ts';
import { createBalancer } from '../../../../../actors/node/routing/balancer.ts';
import type { LocalClient } from '../../../../../actors/node/routing/federation/local-clients.ts';
import { remoteConnectionHandlers } from '../../../../../actors/node/routing/federation/remote-connections.ts';
import { createRemoteZones } from '../../../../../actors/node/routing/federation/remote-zones.ts';
import {
  aliasRoutes,
  spreadRoutes,
} from '../../../../../actors/node/routing/federation/spread-routes.ts';
import { createZoneDialer } from '../../../../../actors/node/routing/federation/zone-dialer.ts';
import { createForwarder } from '../../../../../actors/node/routing/forwarder.ts';
import type { Route } from '../../../../../actors/node/routing/route-table.ts';
import { proxiedService } from '../../../../../actors/node/routing/services/proxied-services.ts';
import { virtualIpRoutes } from '../../../../../actors/node/routing/services/virtual-ip-routes.ts';
import type { KindName } from '../../../../../actors/kinds/kinds.ts';
import { acceptCrossZoneConnections } from '../../../../../actors/objects/federation/cross-zone-connection.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { FIRST_NETWORK } from '../../../../../actors/objects/routing/zone-network.ts';
import { controllerDuty } from '../../../../../actors/zone/duties/controller-actor.ts';
import { servingController } from '../../../../../actors/zone/federation/distribution/serving-controller.ts';
import { mirroringDuty } from '../../../../../actors/zone/federation/mirroring/mirroring-actor.ts';
import { addressingDuties } from '../../../../../actors/zone/routing/addressing/addressing-duties.ts';
import { ok } from '../../../../../runtime/index.ts';
import { connectedPair } from '../../../../mesh/federation/connected-pair.ts';
import { createTiedClusters, SHOP } from '../../../zone/federation/mirroring/federated-clusters.ts';
import type { TiedClusters } from '../../../zone/federation/mirroring/federated-clusters.ts';

const health = { node: 'n', isReachable: () => true, isDoubted: () => false };

/** Answers each message with its own name. */
function answering(name: string) {
  const [near, far] = connectedPair();
  far.on('data', () => far.write(name)).on('error', () => undefined);
  return Promise.resolve(ok<Duplex>(near));
}

function routingIn(clusters: TiedClusters, name: string) {
  const cluster = clusters.at(name);
  const { store, objects, simulated } = cluster.zone.peers[0]!;
  const { view } = objects;
  const links = clusters.ties.of(name);
  const dialers = {
    streams: {
      connect: ({ uid }: { readonly uid: string }, port: number, _?: string, protocol = 'TCP') =>
        answering(`${uid}:${port}/${protocol}`),
    },
    dial: (host: string, port: number) => answering(`${name} dialled ${host}:${port}`),
    dialDatagrams: (host: string, port: number) => answering(`${name} sent to ${host}:${port}`),
  };
  const shared = { records: store.view, view, clock: simulated.clock };
  const mesh = { member: () => undefined, memberNamed: () => undefined };
  const { random } = simulated;
  const handlers = remoteConnectionHandlers({ ...shared, ...dialers, node: 'n', mesh, random });
  acceptCrossZoneConnections(links, handlers);
  const remoteZones = createRemoteZones(store, links);
  /** Writes an object as it is, with its status. */
  const put = (kind: KindName, metadata: Record<string, unknown> & { name: string }, rest = {}) => {
    const namespace = ['Node', 'Namespace'].includes(kind) ? '' : SHOP;
    const all = { namespace, uid: metadata.name, ...metadata };
    const value = JSON.stringify({ metadata: all, ...rest });
    const key = storeKey({ kind, namespace: all.namespace, name: metadata.name });
    cluster.zone.memory.apply({ compare: [], success: [{ type: 'put', key, value }] });
  };
  const routes = (service: string): readonly Route[] => {
    const proxied = proxiedService(view, SHOP, service)!;
    const aliases = aliasRoutes(proxied.service, remoteZones.aliases(proxied.service));
    return [
      ...spreadRoutes(view, remoteZones, proxied, health),
      ...aliases,
      ...virtualIpRoutes(view, remoteZones, proxied, health),
    ];
  };
  const open = async (route: Route | undefined, client: LocalClient, address = '10.244.0.2') => {
    const dialZone = createZoneDialer({ ...shared, links, remoteZones, clientAt: () => client });
    const forwarder = createForwarder({ ...dialers, dialZone }, createBalancer(), shared.clock);
    const [near, far] = connectedPair();
    near.on('error', () => undefined);
    await forwarder.accept(route, far, address);
    return near;
  };
  return {
    ...cluster,
    view,
    links,
    store,
    clock: simulated.clock,
    remoteZones,
    put,
    routes,
    open,
    pod: (pod: string, labels: object, namespace = SHOP) => {
      const containers = [{ name: 'c', ports: [{ name: 'admin', containerPort: 9000 }] }];
      const status = { podIP: '10.244.0.2' };
      put('Pod', { name: pod, namespace, labels }, { spec: { nodeName: 'n', containers }, status });
      return view.get('Pod', namespace, pod)!;
    },
    /** Writes the Service's slice as its controller would. An endpoint is a pod's name, or all its fields. */
    slice: (service: string, endpoints: readonly (string | object)[], protocol = 'TCP') =>
      put(
        'EndpointSlice',
        {
          name: service,
          labels: { 'kubernetes.io/service-name': service },
          ownerReferences: [
            { kind: 'Service', name: service, uid: 'owner', apiVersion: 'v1', controller: true },
          ],
        },
        {
          addressType: 'IPv4',
          ports: [{ name: 'http', port: 8080, protocol }],
          endpoints: endpoints.map((one) => (typeof one === 'string' ? podEndpoint(one) : one)),
        },
      ),
    /** Who answers a connection to the route; `refused` if nobody does. */
    ask: async (route: Route | undefined, client: LocalClient = 'host', address?: string) => {
      const stream = await open(route, client, address);
      const answer = await new Promise<string>((resolve) => {
        stream.once('data', (data: Buffer) => resolve(data.toString()));
        stream.once('close', () => resolve('refused'));
        if (stream.destroyed) resolve('refused');
        else stream.write('hello');
      });
      stream.destroy();
      return answer;
    },
    /** The ingress proxy's servers for port 80 of a Service. `client` is the namespace that refers to it. */
    servers: (service: string, client = SHOP) =>
      serversOf(
        { namespace: SHOP, service, port: 80, weight: 1, client },
        {
          view,
          remoteZones,
          endpointHealth: health,
          isDirect: () => false,
          network: FIRST_NETWORK,
          ownAddresses: [],
          hostAddresses: new Map(),
          listenerOf: ({ port }, address) => ({ address, port }),
        },
      ).map(({ address, port }) => `${address}:${port}`),
  };
}

export const podEndpoint = (pod: string, more = {}): object => ({
  addresses: ['10.244.0.2'],
  nodeName: 'n',
  targetRef: { kind: 'Pod', name: pod, uid: pod },
  ...more,
});

export type ShopZone = ReturnType<typeof routingIn>;

export interface ShopZones extends TiedClusters {
  /** The home zone. */
  readonly paris: ShopZone;
  readonly office: ShopZone;
  /** Creates a Service with port 80 in the home zone, and waits for its mirror. */
  readonly service: (name: string, spec?: object) => Promise<void>;
  /** Sets the only NetworkPolicy of the namespace. */
  readonly policy: (spec: object) => Promise<void>;
  /** Lets controllers and mirroring finish. */
  readonly settle: () => Promise<void>;
}

export async function createShopZones(): Promise<ShopZones> {
  const clusters = await createTiedClusters(1, ['paris', 'office'], (parts) => [
    mirroringDuty(parts),
    controllerDuty(servingController(parts.store), parts.objects),
    ...addressingDuties(parts.store, parts.objects, { isMember: () => true, prefix: '/members/' }),
  ]);
  const [paris, office] = [routingIn(clusters, 'paris'), routingIn(clusters, 'office')];
  await paris.create('Namespace', SHOP);
  clusters.share();
  const settle = (): Promise<void> => clusters.run(1_000);
  return {
    ...clusters,
    paris,
    office,
    settle,
    service: async (name, spec = {}) => {
      const ports = [{ name: 'http', port: 80, targetPort: 8080 }];
      const given = { clusterIP: '10.96.1.1', selector: { app: name }, ports, ...spec };
      await paris.create('Service', name, { spec: given });
      await clusters.until('the Service is mirrored', () => !!office.get('Service', name));
    },
    policy: async (spec) => {
      const write = paris.get('NetworkPolicy', 'p') ? paris.change : paris.create;
      await write('NetworkPolicy', 'p', { spec: { podSelector: {}, ...spec } });
      await settle();
    },
  };
}
