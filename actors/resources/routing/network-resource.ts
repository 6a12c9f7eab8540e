// The settings of the zone's networks as an API resource, with what is in use. There is one for the zone, named `zone`.

import type { z } from 'zod';
import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import { zoneSettings, type SettingsObject } from '../zone-settings.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { addedRanges } from '../../objects/routing/added-ranges.ts';
import { poolHolders, poolAllocations, isInPool } from '../../objects/routing/address-pool.ts';
import { networkChange, NETWORKS, refuseChange } from '../../objects/routing/network-change.ts';
import { freeNodeRanges, heldRanges } from '../../objects/routing/node-ranges.ts';
import {
  apiAddressOf,
  dnsAddressOf,
  networkOf,
  networkRecord,
  type ZoneNetwork,
} from '../../objects/routing/zone-network.ts';
import { growsPodRanges } from '../../objects/routing/pod-range-growth.ts';
import { takenByMachines } from '../../objects/routing/reserved-addresses.ts';
import type { Objects } from '../../objects/objects.ts';

interface NetworkDependencies {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly objects: Pick<Objects, 'view'>;
}

function showNetwork({ store: { view }, objects }: NetworkDependencies) {
  const network = networkOf(view);
  const held = heldRanges(view);
  const names = [...new Set(held.values())].sort();
  return {
    spec: {
      ...network,
      growsPods: growsPodRanges(network),
      publishOn: network.publishOn ?? 'primary',
    },
    status: {
      api: apiAddressOf(network),
      dns: dnsAddressOf(network),
      nodes: names.map((name) => ({
        name,
        ranges: [...held.keys()].filter((range) => held.get(range) === name),
      })),
      freeNodeRanges: freeNodeRanges(network.pods, held),
      willGrow: growsPodRanges(network),
      notGiven: [...takenByMachines(objects.view).keys()]
        .filter((address) => isInPool(network.pool, address))
        .sort(),
      balanced: [...poolHolders(view)].flatMap(([address, services]) =>
        services.map((service) => ({ address, service })),
      ),
    },
  };
}

export type NetworkObject = SettingsObject<ReturnType<typeof showNetwork>>;

export function networks({ store, objects }: NetworkDependencies): ExtraResource {
  const { view } = store;
  const change = (fields: z.infer<typeof networkChange>): Result<ZoneNetwork> => {
    const old = networkOf(view);
    const given = Object.entries(fields).filter(([, value]) => value !== undefined);
    const isChosen = fields.pods !== undefined && fields.pods.join() !== old.pods.join();
    const next = { ...old, ...(isChosen && { growsPods: false }), ...Object.fromEntries(given) };
    const machines = new Map(
      objects.view
        .list('Node')
        .flatMap(({ metadata, status }) =>
          (status?.addresses ?? [])
            .filter(({ address }) => isIpAddress(address))
            .map(({ address }) => [address, metadata.name] as const),
        ),
    );
    const services = Object.keys(addedRanges(view));
    const held = { nodes: heldRanges(view), machines, pool: poolAllocations(view), services };
    const refusal = refuseChange(old, next, held);
    return refusal === undefined ? ok(next) : failed(new SkeinError('invalid', refusal));
  };

  return zoneSettings(store, {
    plural: NETWORKS,
    singular: 'network',
    kind: 'Network',
    description:
      'The address ranges of the zone; one object, named `zone`. `services` and `pods` are CIDR ' +
      'ranges, and `pool` has the addresses for load balancers. With `growsPods`, the zone adds ' +
      'pod ranges by itself; a change of `pods` turns that off unless it is given too. `trustsLan` leaves pod traffic on ' +
      'the LAN unencrypted, and `podPort` is its UDP port. With `loadBalancers: others`, another ' +
      'controller serves LoadBalancer Services. With `publishOn: all`, published ports answer at all ' +
      "addresses of a machine, and with `primary` only at its Node's. " +
      'The status lists the ranges and addresses in use.',
    record: networkRecord,
    spec: networkChange,
    show: () => showNetwork({ store, objects }),
    change,
  });
}
