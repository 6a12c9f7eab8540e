// The settings of the zone's networks as an API resource, with what is in use. There is one for the zone, named `zone`.

import { speaks } from '../../../consensus/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { isIpAddress } from '../../values/ip-addresses.ts';
import { addedRanges } from '../../objects/routing/added-ranges.ts';
import { poolAllocations, isInPool } from '../../objects/routing/address-pool.ts';
import { networkChange, NETWORKS, refuseChange } from '../../objects/routing/network-change.ts';
import { freeNodeRanges, heldRanges } from '../../objects/routing/node-ranges.ts';
import {
  apiAddressOf,
  dnsAddressOf,
  networkKey,
  networkOf,
} from '../../objects/routing/zone-network.ts';
import { takenByMachines } from '../../objects/routing/reserved-addresses.ts';
import type { Objects } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { apiVersion, refuse, reply } from '../resources/extra-replies.ts';

const NAME = 'zone';
const kind = 'Network';

export function networks({
  store,
  objects,
}: {
  readonly store: Pick<Store, 'view' | 'transact'>;
  readonly objects: Pick<Objects, 'view'>;
}): ExtraResource {
  const { view } = store;
  const object = (): object => {
    const network = networkOf(view);
    const held = heldRanges(view);
    const names = [...new Set(held.values())].sort();
    return {
      kind,
      apiVersion,
      metadata: { name: NAME },
      spec: network,
      status: {
        api: apiAddressOf(network),
        dns: dnsAddressOf(network),
        nodes: names.map((name) => ({
          name,
          ranges: [...held.keys()].filter((range) => held.get(range) === name),
        })),
        freeNodeRanges: freeNodeRanges(network.pods, held),
        notGiven: [...takenByMachines(objects.view).keys()]
          .filter((address) => isInPool(network.pool, address))
          .sort(),
        balanced: [...poolAllocations(view)].map(([address, service]) => ({ address, service })),
      },
    };
  };

  const set = async ({ body, behalf }: ExtraRequest) => {
    if (!speaks(view, 'networks')) {
      const sentence =
        'some peers may still run an earlier release, which does not support these settings: finish the upgrade first, see skein upgrade';
      return refuse('invalid', sentence);
    }
    const change = networkChange.safeParse(body['spec']);
    if (!change.success) {
      const [issue] = change.error.issues;
      return refuse('invalid', `spec.${issue!.path.join('.')}: ${issue!.message}`);
    }
    const old = networkOf(view);
    const given = Object.entries(change.data).filter(([, value]) => value !== undefined);
    const next = { ...old, ...Object.fromEntries(given) };
    const machines = new Map(
      objects.view
        .list('Node')
        .flatMap(({ metadata, status }) =>
          (status?.addresses ?? [])
            .filter(({ address }) => isIpAddress(address))
            .map(({ address }) => [address, metadata?.name ?? ''] as const),
        ),
    );
    const services = Object.keys(addedRanges(view));
    const held = { nodes: heldRanges(view), machines, pool: poolAllocations(view), services };
    const refusal = refuseChange(old, next, held);
    if (refusal !== undefined) return refuse('invalid', refusal);
    const to = view.get(networkKey)?.modRevision ?? 0;
    const written = await store.transact(
      {
        compare: [{ target: 'mod', key: networkKey, is: '=', to }],
        success: [{ type: 'put', key: networkKey, value: JSON.stringify(next) }],
      },
      inNameOf(behalf),
    );
    if (!written.ok) return written;
    if (written.value.succeeded) return reply(object());
    return refuse('overloaded', 'the network settings were changed concurrently: try again');
  };

  return {
    plural: NETWORKS,
    singular: 'network',
    kind,
    verbs: ['get', 'list', 'create'],
    handler: (request) => {
      const { verb, name } = request;
      if (name !== '' && name !== NAME) {
        return refuse('not-found', `the only object of this kind is named ${NAME}`);
      }
      if (verb === 'create') return set(request);
      if (verb === 'get') return reply(object());
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items: [object()] });
    },
  };
}
