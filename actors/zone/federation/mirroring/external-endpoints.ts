// Removes from mirrored Endpoints and EndpointSlices the addresses that mean something else in this zone. Pure.
//
// Zones may use the same pod and Service ranges, so such an address would route to an unrelated local pod.

import type { Endpoints } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import type { KindId, KubernetesObject } from '../../../kinds/kinds.ts';
import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { cidrContains, parseAddress, parseCidr } from '../../../values/cidr.ts';

export function withExternalAddresses(
  kind: KindId,
  object: KubernetesObject,
  { pods, services }: ZoneNetwork,
): KubernetesObject {
  if (kind !== 'Endpoints' && kind !== 'EndpointSlice') return object;
  const ranges = [...pods, ...services].flatMap((range) => parseCidr(range) ?? []);
  const isExternal = (text: string): boolean => {
    const address = parseAddress(text);
    const bits = address?.kind() === 'ipv4' ? 32 : 128;
    return address === undefined || !ranges.some((range) => cidrContains(range, { address, bits }));
  };
  if (kind === 'EndpointSlice') {
    const { endpoints = [] } = object as Partial<EndpointSlice>;
    const external = endpoints.filter(({ addresses }) => addresses.every(isExternal));
    return { ...object, endpoints: external } as EndpointSlice;
  }
  const subsets = ((object as Endpoints).subsets ?? [])
    .map(({ addresses = [], notReadyAddresses = [], ...subset }) => ({
      ...subset,
      addresses: addresses.filter(({ ip }) => isExternal(ip)),
      notReadyAddresses: notReadyAddresses.filter(({ ip }) => isExternal(ip)),
    }))
    .filter(({ addresses, notReadyAddresses }) => addresses.length + notReadyAddresses.length > 0);
  return { ...object, subsets } as Endpoints;
}
