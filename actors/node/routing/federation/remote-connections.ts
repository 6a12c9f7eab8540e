// Routes connections from other zones to endpoints of this zone, and never on to a third zone.

import type { Duplex } from 'node:stream';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import { shuffled, type Clock, type Random, type Result } from '../../../../runtime/index.ts';
import { wantsVirtualIp } from '../../../kinds/core/service-annotations.ts';
import { isSpreadTo } from '../../../objects/federation/charter.ts';
import type {
  CrossZoneHandlers,
  EndpointTarget,
} from '../../../objects/federation/cross-zone-connection.ts';
import {
  describeEndpoints,
  describePod,
  groupOf,
  reachablePorts,
} from '../../../objects/federation/endpoint-reports.ts';
import { localSlices, podAtAddress } from '../../../objects/federation/local-endpoints.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { isPodServed, slicesOfService } from '../../../objects/routing/service-slices.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import { byAffinity } from '../balancer.ts';
import { nodeHealthOf } from '../endpoint-health.ts';
import { ATTEMPTS_LIMIT, connectToFirst, type EndpointDialers } from '../forwarder.ts';
import { partyOfPod } from '../policies/policies-in-view.ts';
import { refusalIn } from '../policies/policy-evaluator.ts';
import { routesOf, type Endpoint, type EndpointHealth } from '../route-table.ts';
import { proxiedService } from '../services/proxied-services.ts';
import { asOrdinaryService } from '../services/virtual-ip-routes.ts';
import { createFlowTracker } from './datagram-flows.ts';
import { remoteClientEnd } from './remote-policies.ts';

export interface RemoteConnectionOptions extends Required<
  Pick<EndpointDialers, 'streams' | 'dial' | 'dialDatagrams'>
> {
  /** The name of this peer. */
  readonly node: string;
  readonly records: Pick<StoreView, 'get'>;
  readonly view: ObjectView;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
  readonly clock: Clock;
  readonly random: Random;
}

/** The uids of the pods behind the Service that other zones may reach at the target's port. */
function podsWithPort(
  { view, records }: RemoteConnectionOptions,
  { namespace, service, port, protocol }: EndpointTarget,
): ReadonlySet<string | undefined> {
  const slices = slicesOfService(view, namespace, service);
  const found = describeEndpoints(view, networkOf(records), namespace, slices).filter(({ group }) =>
    reachablePorts(group).some((one) => one.port === port && one.protocol === protocol),
  );
  return new Set(found.map(({ pod }) => pod?.metadata.uid));
}

/** The endpoint for a connection to one pod: the pod must be behind the Service, and have the port. */
function namedEndpoint(
  options: RemoteConnectionOptions,
  target: EndpointTarget,
): readonly Endpoint[] {
  const { namespace, pod: name = '', port } = target;
  const pod = options.view.get('Pod', namespace, name);
  if (pod === undefined || typeof port !== 'number') return [];
  const podUid = pod.metadata.uid;
  return podsWithPort(options, target).has(podUid)
    ? [{ node: pod.spec?.nodeName ?? '', podUid, port }]
    : [];
}

function serviceEndpoints(
  options: RemoteConnectionOptions,
  target: EndpointTarget,
): readonly Endpoint[] {
  const { namespace, service, port, protocol } = target;
  const { view, records, node } = options;
  const proxied = proxiedService(view, namespace, service);
  if (proxied === undefined) return [];
  const health: EndpointHealth = {
    node,
    isReachable: (other) => nodeHealthOf(options, other).isReachable,
    isSuspected: (other) => nodeHealthOf(options, other).isSuspected,
    isDoubted: (other, pod) => nodeHealthOf(options, other).unready.includes(pod),
  };
  if (wantsVirtualIp(proxied.service) && typeof port === 'number') {
    const ordinary = asOrdinaryService(proxied, [], [{ port, protocol }]);
    const pods = podsWithPort(options, target);
    return routesOf(ordinary.service, ordinary.slices, health)
      .flatMap(({ endpoints }) => endpoints)
      .filter((endpoint) => 'podUid' in endpoint && pods.has(endpoint.podUid));
  }
  const slices = localSlices(view, records, proxied.service, proxied.slices);
  const route = routesOf(proxied.service, slices, health).find(
    (one) => one.protocol === protocol && (one.port === port || one.portName === port),
  );
  return route?.endpoints ?? [];
}

/** The first endpoints to try, of those that the client's zone has allowed and whose ingress rules admit the client. */
function admittedEndpoints(
  options: RemoteConnectionOptions,
  zone: string,
  target: EndpointTarget,
): readonly Endpoint[] {
  const { view, records, random } = options;
  const { namespace, service, client, groups, protocol } = target;
  const from = remoteClientEnd(view, records, zone, target);
  const isAdmitted = (endpoint: Endpoint): boolean => {
    const pod =
      'podUid' in endpoint
        ? view.getByUid('Pod', endpoint.podUid)
        : podAtAddress(view, networkOf(records), endpoint.address);
    if (groups?.includes(groupOf(pod, namespace).id) === false) return false;
    if (pod === undefined) return 'address' in endpoint;
    const connection = { from, to: partyOfPod(view, pod), port: endpoint.port, protocol };
    return refusalIn(view, connection, 'in') === undefined;
  };
  const all = (target.pod === undefined ? serviceEndpoints : namedEndpoint)(options, target);
  const isSticky = view.get('Service', namespace, service)?.spec?.sessionAffinity === 'ClientIP';
  const admitted: Endpoint[] = [];
  for (const endpoint of isSticky ? byAffinity(all, client) : shuffled(random, all)) {
    if (admitted.length < ATTEMPTS_LIMIT && isAdmitted(endpoint)) admitted.push(endpoint);
  }
  return admitted;
}

function dialEndpoint(
  { streams, dial, dialDatagrams }: RemoteConnectionOptions,
  endpoint: Endpoint,
  protocol: EndpointTarget['protocol'],
): Promise<Result<Duplex>> {
  if ('address' in endpoint) {
    return (protocol === 'UDP' ? dialDatagrams : dial)(endpoint.address, endpoint.port);
  }
  const { node, podUid: uid, port } = endpoint;
  return streams.connect({ node, uid }, port, undefined, protocol);
}

/** Undefined if the Service is not shared with the requesting zone, or no endpoint can be reached. */
function routeRemoteConnections(options: RemoteConnectionOptions): CrossZoneHandlers['service'] {
  const { records, view, clock } = options;
  const trackFlow = createFlowTracker(clock);
  return async (zone, target): Promise<Duplex | undefined> => {
    const { namespace, protocol } = target;
    if (!isSpreadTo(records, namespace, zone)) return undefined;
    let chosen: Endpoint | undefined;
    const connect = (endpoint: Endpoint): Promise<Result<Duplex>> =>
      dialEndpoint(options, (chosen = endpoint), protocol);
    const stream = await connectToFirst(admittedEndpoints(options, zone, target), connect, clock);
    if (stream === undefined || protocol === 'TCP') return stream;
    // A client that keeps sending would otherwise stay with a pod that has gone.
    const uid = chosen !== undefined && 'podUid' in chosen ? chosen.podUid : undefined;
    const isValid = (): boolean =>
      uid === undefined ||
      (target.pod === undefined ? isPodServed(view, uid) : view.getByUid('Pod', uid) !== undefined);
    return trackFlow(namespace, stream, isValid);
  };
}

export const remoteConnectionHandlers = (
  options: RemoteConnectionOptions,
): Omit<CrossZoneHandlers, 'api'> => ({
  service: routeRemoteConnections(options),
  describePod: (zone, namespace, name) => {
    const pod = options.view.get('Pod', namespace, name);
    return pod && isSpreadTo(options.records, namespace, zone) ? describePod(pod) : undefined;
  },
});
