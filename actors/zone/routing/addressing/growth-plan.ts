// Plans the write that adds a pod range to the zone, avoiding every address that the zone knows to be in use. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { charterOf } from '../../../objects/federation/charter.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { allServiceRanges } from '../../../objects/routing/added-ranges.ts';
import { growsPodRanges, nextPodRange } from '../../../objects/routing/pod-range-growth.ts';
import { takenByMachines } from '../../../objects/routing/reserved-addresses.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import type { Plan } from '../../duties/controller.ts';

const refuse = (why: string): Result<never> => failedWith('conflict', why);

/** The error says why the zone cannot grow. `usedNetworks` are those that the machines advertise. */
export function growPodRanges(
  view: Pick<ObjectView, 'list'>,
  records: StoreView,
  usedNetworks: () => readonly string[],
): Result<NonNullable<Plan['also']>> {
  const network = networkOf(records);
  if (!growsPodRanges(network)) return refuse('automatic growth is off (--grow-pod-ranges)');
  // Pod addresses never cross zones, so only the machines of federated zones matter, and not their pod ranges.
  const ofZones = Object.values(charterOf(records)?.zones ?? {}).flatMap(({ addresses }) =>
    addresses.map((address) => address.replace(/:\d+$/, '')),
  );
  const ofServices = view
    .list('Service')
    .flatMap(({ spec, status }) => [
      ...(spec?.externalIPs ?? []),
      ...(status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? []),
    ]);
  const range = nextPodRange(network, [
    ...allServiceRanges(records),
    ...takenByMachines(view).keys(),
    ...usedNetworks(),
    ...ofServices,
    ...ofZones,
  ]);
  if (range === undefined) return refuse('every range that the zone could add is in use');
  return ok(
    networkRecord.swap(records, { ...network, pods: [...network.pods, range], growsPods: true }),
  );
}
