// Lists the cluster's own addresses, which are never reached through an HTTP proxy.

import type { StoreView } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';

/** As entries of NO_PROXY: the ranges of Services and pods, and the addresses of the machines. */
export function clusterAddresses(
  records: Pick<StoreView, 'get'>,
  mesh: Pick<Mesh, 'members'>,
): readonly string[] {
  const { services, pods } = networkOf(records);
  const machines = mesh
    .members()
    .flatMap(({ status, facts }) => (status === 'left' ? [] : (facts.nodeAddress ?? [])));
  return [...services, ...pods, ...machines];
}
