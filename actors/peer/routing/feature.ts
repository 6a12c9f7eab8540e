// The routing feature: Service addresses, DNS, the pod network and network policies.

import { podRangeRule } from '../../node/containers/node-status/pod-range.ts';
import { blockMetadata, guardMetadata } from '../../node/routing/nftables/metadata-rules.ts';
import { aliasesRule } from '../../objects/federation/pod-aliases.ts';
import { createRemoteAddresses } from '../../objects/global-dns/public-addresses.ts';
import { addedRangesRule } from '../../objects/routing/added-ranges.ts';
import { poolRule } from '../../objects/routing/address-pool.ts';
import { dnsSettingsRule } from '../../objects/routing/dns-settings.ts';
import { networkRule } from '../../objects/routing/network-change.ts';
import { nodeRangeRule } from '../../objects/routing/node-ranges.ts';
import type { OwnAddresses } from '../../objects/routing/own-addresses.ts';
import { networkOf, type ZoneNetwork } from '../../objects/routing/zone-network.ts';
import { portOrderRule } from '../../objects/routing/port-order.ts';
import { addressRules } from '../../objects/routing/service-addresses.ts';
import { bootstrapController, bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { controllerDuty } from '../../zone/duties/controller-actor.ts';
import { nameKey } from '../../zone/pki/records.ts';
import { addressingDuties } from '../../zone/routing/addressing/addressing-duties.ts';
import { clusterPolicyBootstrap } from '../../zone/routing/policies/cluster-policy-bootstrap.ts';
import type { Feature } from '../feature.ts';
import { dnsResource } from '../../resources/routing/dns-resource.ts';
import { networks } from '../../resources/routing/network-resource.ts';
import { spawnPodNetwork, surveyPodNetwork } from './pod-network.ts';
import { spawnRouting } from './services.ts';
import { hasMigrated, migrationMarker } from '../../objects/upgrade/migration.ts';
import { metadataMigration } from '../../objects/access/metadata-access.ts';

const lacksPodIpv6 = ({ isIpv6Only }: OwnAddresses, { pods }: ZoneNetwork): boolean =>
  isIpv6Only === true && !pods.some((range) => range.includes(':'));

export const routingFeature: Feature = {
  duties: ({ parts: { store, objects, federation, mesh }, ports }) => {
    const remote = createRemoteAddresses(store, federation);
    const isMember = (node: string): boolean => store.view.get(nameKey(node)) !== undefined;
    const usedNetworks = (): readonly string[] =>
      mesh.members().flatMap(({ facts }) => facts.usedNetworks ?? []);
    const members = { isMember, prefix: nameKey(''), usedNetworks };
    return [
      ...addressingDuties(store, objects, members, ports.services.ownPorts, remote),
      controllerDuty(bootstrapController(clusterPolicyBootstrap, store.view), objects),
    ];
  },
  recordRules: () => [
    podRangeRule,
    networkRule,
    dnsSettingsRule,
    nodeRangeRule,
    addedRangesRule,
    poolRule,
    portOrderRule,
    aliasesRule,
    bootstrapRule(clusterPolicyBootstrap),
    ...addressRules,
  ],
  start: ({ options, ports, parts, node, holds }) => {
    const resources = [networks(parts), dnsResource(parts.store)];
    if (node === undefined) return { resources };
    const { nftables, podNetwork, serviceRangeProblem, podRangeProblem } = node;
    // Until the zone has answered, this peer's replica may be stale, so the kernel keeps its old rules.
    void node.registered.then(nftables?.rules.expect('the zone'));
    if (options.blocksMetadata === true && nftables !== undefined) blockMetadata(nftables.rules);
    const guard = (): void => {
      if (nftables !== undefined && hasMigrated(parts.store.view, metadataMigration))
        guardMetadata(nftables.rules);
    };
    guard();
    const stopGuarding = migrationMarker.watch(parts.store, guard);
    const routing = spawnRouting(options, ports, parts, node);
    holds.attach('routing', (done) => routing.tell({ type: 'flush', done }));
    spawnPodNetwork(options, parts, node);
    return {
      resources,
      survey: async () => ({
        ...(serviceRangeProblem !== undefined && { serviceRange: serviceRangeProblem }),
        ...(podRangeProblem !== undefined && { podRange: podRangeProblem }),
        ...(await surveyPodNetwork(podNetwork)),
        ...(lacksPodIpv6(node.addresses.machine.current(), networkOf(parts.store.view)) && {
          lacksPodIpv6: true,
        }),
      }),
      depart: () => new Promise((done) => routing.tell({ type: 'depart', done })),
      stop: async ({ endPods }) => {
        stopGuarding();
        nftables?.close();
        // If this peer has no nftables rules, the pod network belongs to another peer of the machine.
        if (endPods && nftables !== undefined) await podNetwork?.remove();
        podNetwork?.links.close();
      },
    };
  },
};
