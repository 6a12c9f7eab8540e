// Starts the actors that route to Services on this machine, and its DNS server.

import type { ActorRef } from '../../../runtime/index.ts';
import { dialDatagrams } from '../../node/containers/streams/dial-datagrams.ts';
import { dial } from '../../node/containers/streams/local-pod-streams.ts';
import { addedRangesActor } from '../../node/routing/added-ranges-actor.ts';
import { createBalancer } from '../../node/routing/balancer.ts';
import type { NameView } from '../../node/routing/dns/cluster-records.ts';
import { createCustomNames } from '../../node/routing/dns/custom-names.ts';
import { dnsActor } from '../../node/routing/dns/dns-actor.ts';
import { dnsFailoverActor } from '../../node/routing/dns/dns-failover-actor.ts';
import { createRemoteZones } from '../../node/routing/federation/remote-zones.ts';
import { localClients } from '../../node/routing/federation/local-clients.ts';
import { createZoneDialer } from '../../node/routing/federation/zone-dialer.ts';
import { createForwarder } from '../../node/routing/forwarder.ts';
import { createRangeTest, podRangesOf } from '../../node/routing/pod-network/remote-machines.ts';
import { tunnelAddress } from '../../node/routing/pod-network/route-plan.ts';
import { routingActor, type RoutingMessage } from '../../node/routing/routing-actor.ts';
import { createKernelServices } from '../../node/routing/services/kernel-services.ts';
import { publishingSource } from '../../node/routing/services/machine-frontends.ts';
import { isProxiedByOthers } from '../../node/routing/services/proxied-services.ts';
import { routedVirtualIps } from '../../node/routing/services/virtual-ip-routes.ts';
import { listeningPortsActor } from '../../node/routing/federation/listening-ports-actor.ts';
import { podHere } from '../../node/routing/policies/policy-evaluator.ts';
import { isComposePod } from '../../kinds/pod/compose-pod.ts';
import { podAtAddress } from '../../objects/federation/local-endpoints.ts';
import { createServiceRanges } from '../../objects/routing/added-ranges.ts';
import { createPortWatch } from '../../objects/routing/port-watch.ts';
import { dnsAddressOf, networkOf } from '../../objects/routing/zone-network.ts';
import { poolActor } from '../../zone/routing/addressing/pool-actor.ts';
import { rangeOwnerOf } from '../../objects/routing/foreign-addresses.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

/** Returns the actor that routes to Services. */
export function spawnRouting(
  { name: node }: PeerOptions,
  ports: PeerPorts,
  { system, mesh, federation, store, objects }: OpenedParts,
  {
    addresses,
    driver,
    listeners,
    nftables,
    podNetwork,
    hasClusterAddresses,
    streams,
    policyEvaluator,
    runningPods,
  }: NodeParts,
): ActorRef<RoutingMessage> {
  const network = networkOf(store.view);
  const ranges = createServiceRanges(store.view);
  const balancer = createBalancer();
  const remoteZones = createRemoteZones(store, federation);
  const shared = { view: objects.view, records: store.view, remoteZones, clock: ports.clock };
  const clients = localClients({ ...shared, node, runningPods, isKernel: nftables !== undefined });
  const dialZone = createZoneDialer({ ...shared, links: federation, clientAt: clients.clientAt });
  const { isProxy } = clients;
  const reach = { streams, dial, dialDatagrams, dialZone, isProxy, policyEvaluator };
  const { listener, datagramListener, ownPorts = [] } = ports.services;
  const routing = system.spawn(
    'routing',
    routingActor,
    {
      view: objects.view,
      mesh,
      listener,
      ...(datagramListener !== undefined && { datagramListener }),
      ownPorts: [...ownPorts, network.podPort],
      isClusterAddress: ranges.has,
      isInZoneRange: (address) => rangeOwnerOf(address, networkOf(store.view)) !== undefined,
      forwarder: createForwarder(reach, balancer, ports.clock),
      balancer,
      remoteZones,
      ...addresses,
      machine: publishingSource(addresses.machine, store),
      nodeName: node,
      serviceRanges: network.services,
      hasClusterAddresses,
      dnsAddress: dnsAddressOf(network),
      listeners,
      ...(nftables !== undefined && {
        ports: createPortWatch(store, objects.view, node),
        kernel: createKernelServices({
          ...nftables,
          network,
          isService: ranges.has,
          isProxiedByOthers: (address) => isProxiedByOthers(objects.view, address),
        }),
      }),
      ...(podNetwork !== undefined && { podPaths: podNetwork.podPaths }),
    },
    supervision,
  );
  if (!hasClusterAddresses) return routing;
  const { sockets, resolvers, announcer, openServiceRange } = ports.services.clusterNetwork!;
  const added = {
    store,
    open: openServiceRange,
    rules: nftables?.rules,
    shell: nftables?.shell,
    memory: { opened: new Set<string>(), shown: network.services },
    hasIpv6: podNetwork?.hasIpv6,
  };
  system.spawn('added-ranges', addedRangesActor, added, supervision);
  const pool = { node, store, view: objects.view, mesh, announcer };
  system.spawn('pool', poolActor, pool, supervision);
  const customNames = createCustomNames(store.view);
  const virtualIpsOf: NameView['virtualIpsOf'] = (service) =>
    nftables === undefined || podNetwork?.podPaths.isForeign() !== false
      ? []
      : routedVirtualIps(
          objects.view,
          service,
          remoteZones.holderOf,
          createRangeTest(networkOf(store.view).pods),
        );
  const bareNamespaceOf = (client: string): string | undefined => {
    const pod =
      podHere(runningPods, client) ?? podAtAddress(objects.view, networkOf(store.view), client);
    return pod && isComposePod(pod) ? pod.metadata.namespace : undefined;
  };
  const names = {
    bareNamespaceOf,
    view: { ...objects.view, remoteZones, virtualIpsOf },
    network,
    podRanges: () => networkOf(store.view).pods,
    customNames,
    sockets,
    resolvers,
  };
  system.spawn('dns', dnsActor, names, supervision);
  if (nftables === undefined || podNetwork === undefined) return routing;
  if (driver.listeningPorts !== undefined) {
    const { isSpread } = remoteZones;
    const observing = { node, objects, isSpread, readPorts: driver.listeningPorts };
    system.spawn('listening-ports', listeningPortsActor, observing, supervision);
  }
  // While a peer is down, other peers answer its pods' DNS queries at their addresses in the pod network.
  const address = dnsAddressOf(network);
  const relief = { node, address, podPaths: podNetwork.podPaths, rules: nftables.rules };
  system.spawn('name-relief', dnsFailoverActor, relief, supervision);
  const reliefAddress = (): string | undefined =>
    podRangesOf(objects.view.get('Node', '', node), networkOf(store.view).pods)
      .map(tunnelAddress)
      .find((own) => own.includes(':') === address.includes(':'));
  system.spawn('dns-for-others', dnsActor, { ...names, reliefAddress }, supervision);
  return routing;
}
