// Allocates everything that a write of a Service needs: its cluster IPs and node ports, or its virtual IPs. Pure.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import {
  virtualIpsOf,
  wantsVirtualIp,
  withVirtualIps,
} from '../../kinds/core/service-annotations.ts';
import { familyOf } from './range-rules.ts';
import {
  addressKey,
  allocateAddresses,
  allocateVirtualIp,
  joinAllocations,
  releaseAddresses,
  releaseKeys,
} from './service-addresses.ts';
import type { Allocation, AllocationContext } from './service-addresses.ts';

const heldBy = (service: Service | undefined, { view }: AllocationContext): readonly string[] =>
  virtualIpsOf(service ?? {}, (address) => view.get(addressKey(address))?.value);

/**
 * The Service with its addresses and ports, and the operations that allocate them and release those that only `old`
 * has. Virtual IPs come from `old` alone, so that no user can choose them. Throws `invalid` if something is not
 * available.
 */
export function allocateService(
  service: Service,
  old: Service | undefined,
  context: AllocationContext,
): { readonly object: Service } & Allocation {
  const { spec, allocation } = allocateAddresses(service.spec ?? {}, context);
  const held = heldBy(old, context);
  const isVirtual = wantsVirtualIp(service);
  const found = (isVirtual ? (spec.ipFamilies ?? []) : []).map((family) => {
    const address = held.find((one) => familyOf(one) === family);
    return address === undefined ? allocateVirtualIp(family, context) : { address };
  });
  const addresses = found.map(({ address }) => address);
  const metadata = withVirtualIps(service, addresses.join(',') || undefined);
  return {
    object: { ...service, metadata, spec },
    ...joinAllocations([
      allocation,
      ...found.flatMap((one) => ('allocation' in one ? one.allocation : [])),
      releaseAddresses(old?.spec, spec, context),
      releaseKeys(held.filter((one) => !addresses.includes(one)).map(addressKey), context),
    ]),
  };
}

/** Releases everything that a deleted Service had. */
export const releaseService = (service: Service, context: AllocationContext): Allocation =>
  joinAllocations([
    releaseAddresses(service.spec, undefined, context),
    releaseKeys(heldBy(service, context).map(addressKey), context),
  ]);
