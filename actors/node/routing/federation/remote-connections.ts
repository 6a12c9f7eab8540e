// Routes connections from other zones to pods of this zone, and never on to a third zone.

import type { Duplex } from 'node:stream';
import type { StoreView } from '../../../../consensus/index.ts';
import type { Mesh } from '../../../../mesh/index.ts';
import type { Clock, Random } from '../../../../runtime/index.ts';
import { failed, shuffled, SkeinError } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { PodStreams } from '../../../objects/containers/pod-streams.ts';
import { sharingOf } from '../../../objects/federation/charter.ts';
import type { CrossZoneHandlers } from '../../../objects/federation/cross-zone-connection.ts';
import { byAffinity } from '../balancer.ts';
import { connectToFirst } from '../forwarder.ts';
import { nodeHealthOf } from '../endpoint-health.ts';
import type { PolicyEvaluator } from '../policies/policy-evaluator.ts';
import { routesOf } from '../route-table.ts';
import type { EndpointHealth, PodEndpoint } from '../route-table.ts';
import { proxiedService } from '../services/proxied-services.ts';

export interface RemoteConnectionOptions {
  /** The name of this peer. */
  readonly node: string;
  readonly records: Pick<StoreView, 'get'>;
  readonly view: ObjectView;
  readonly mesh: Pick<Mesh, 'member' | 'memberNamed'>;
  readonly streams: Pick<PodStreams, 'connect'>;
  readonly policyEvaluator?: PolicyEvaluator;
  readonly clock: Clock;
  readonly random: Random;
}

/** The pods of another zone are unknown here, so its clients count as external, whatever their address. */
const NO_NODE = '';

/** Undefined if the Service is not shared with the requesting zone, or no pod can be reached. */
export function routeRemoteConnections(
  options: RemoteConnectionOptions,
): CrossZoneHandlers['service'] {
  const { records, view, streams, policyEvaluator, clock, random } = options;
  const health: EndpointHealth = {
    node: options.node,
    isReachable: (node) => nodeHealthOf(options, node).isReachable,
    isDoubted: (node, pod) => nodeHealthOf(options, node).unready.includes(pod),
  };
  const connectTo = async (pod: PodEndpoint, client: string): ReturnType<PodStreams['connect']> => {
    const isLet = policyEvaluator?.mayReach(client, { ...pod, protocol: 'TCP' }, NO_NODE) ?? true;
    return isLet
      ? streams.connect({ node: pod.node, uid: pod.podUid }, pod.port)
      : failed(new SkeinError('forbidden', 'a network policy refuses the connection'));
  };
  return async (from, { namespace, service: name, port, client }): Promise<Duplex | undefined> => {
    const sharing = sharingOf(records, namespace);
    if (sharing === undefined || ![...sharing.among, sharing.home].includes(from)) return undefined;
    const proxied = proxiedService(view, namespace, name);
    if (proxied === undefined) return undefined;
    const route = routesOf(proxied.service, proxied.slices, health).find(
      (one) => one.protocol === 'TCP' && (one.port === port || one.portName === port),
    );
    if (route === undefined) return undefined;
    const pods = route.endpoints.filter((endpoint) => 'podUid' in endpoint);
    const order = route.isSticky ? byAffinity(pods, client) : shuffled(random, pods);
    return connectToFirst(order, (pod) => connectTo(pod, client), clock);
  };
}
