// Makes the cluster addresses of Services local on this machine, and opens its nftables rules.

import type { FirewallSettings } from '../../node/routing/nftables/firewall-openings.ts';
import { openNftables } from '../../node/routing/nftables/open-nftables.ts';
import { primaryAddresses } from '../../node/routing/services/machine-frontends.ts';
import { networksToAvoid } from '../../objects/routing/pod-range-growth.ts';
import { podRangeConflict } from '../../objects/routing/range-choice.ts';
import { reservedIn } from '../../objects/routing/reserved-addresses.ts';
import { networkOf, type ZoneNetwork } from '../../objects/routing/zone-network.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { hasMigrated } from '../../objects/upgrade/migration.ts';
import { firewallMigration, exceptedPorts } from '../../node/health/firewall-exceptions.ts';
import type { FirewallChain } from '../../objects/routing/host-firewall.ts';
import { summarizeFirewall, FIREWALL_ANNOTATION } from '../../objects/routing/firewall-defaults.ts';
import type { Objects } from '../../objects/objects.ts';

export type ServiceNetwork = Pick<
  NodeParts,
  'hasClusterAddresses' | 'nftables' | 'podRangeProblem' | 'serviceRangeProblem'
> & {
  /** Addresses of the machine's networks that no Service may claim. */
  readonly reserved: ReturnType<typeof reservedIn>;
};

export async function openServiceNetwork(
  { clock, log, services }: PeerPorts,
  { store, mesh, objects }: OpenedParts,
  node: string,
  hasIpv6 = true,
): Promise<ServiceNetwork> {
  const network = networkOf(store.view);
  const { openServiceRange, networksInUse } = services.clusterNetwork ?? {};
  const [range, second] = await Promise.all(
    openServiceRange === undefined ? [] : network.services.map(openServiceRange),
  );
  const used = (await networksInUse?.()) ?? [];
  const usedNetworks = networksToAvoid(used);
  if (usedNetworks.length > 0) mesh.setFacts({ usedNetworks });
  if (second?.ok === false && hasIpv6) {
    log.warn('failed to set up the Service range of the second IP family on this machine', {
      why: second.error.message,
    });
  }
  const serviceRangeProblem = range?.ok === false ? range.error.message : undefined;
  if (serviceRangeProblem !== undefined) {
    log.warn('pods on this machine cannot reach Services by cluster IP or name', {
      why: serviceRangeProblem,
    });
  }
  const openMachine = range?.ok === true ? services.clusterNetwork?.openPackets : undefined;
  const settings = (): ZoneNetwork & FirewallSettings => {
    const own = services.machineAddresses?.current();
    const primary = own ? primaryAddresses(own, objects.view.get('Node', '', node)) : [];
    const exceptions = hasMigrated(store.view, firewallMigration)
      ? exceptedPorts(objects.view)
      : 'all';
    return { ...networkOf(store.view), primaryAddresses: primary, exceptions };
  };
  const report = (chains: readonly FirewallChain[]): Promise<void> =>
    publishFirewall(objects, node, summarizeFirewall(chains));
  const nftables = openMachine && (await openNftables(openMachine, settings, clock, log, report));
  const podRangeProblem = podRangeConflict(network.pods, used);
  if (podRangeProblem !== undefined) {
    log.warn('this machine cannot reach all pods of other machines', { why: podRangeProblem });
  }
  const hasClusterAddresses = range?.ok === true;
  return {
    hasClusterAddresses,
    nftables,
    serviceRangeProblem,
    podRangeProblem,
    reserved: reservedIn(used),
  };
}

/** Writes only if the summary has changed. A failed write is repeated after the next check. */
async function publishFirewall(
  objects: Objects,
  node: string,
  summary: string | undefined,
): Promise<void> {
  const object = objects.view.get('Node', '', node);
  const { [FIREWALL_ANNOTATION]: published, ...annotations } = object?.metadata.annotations ?? {};
  if (object === undefined || published === summary) return;
  if (summary !== undefined) annotations[FIREWALL_ANNOTATION] = summary;
  const next = { ...object, metadata: { ...object.metadata, annotations } };
  await objects.write([{ type: 'update', kind: 'Node', object: next }]);
}
