// Builds an Endpoints object from a Service's EndpointSlices, for clients that still read the old form.

import type { EndpointAddress, EndpointSubset } from 'kubernetes-types/core/v1.d.ts';
import type { Endpoint, EndpointPort } from 'kubernetes-types/discovery/v1.d.ts';
import { canonicalJson } from '../../../kinds/values/canonical-json.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The same limit as in Kubernetes; clients that need more read EndpointSlices. */
export const ADDRESS_LIMIT = 1_000;

interface Contents {
  readonly subsets: readonly EndpointSubset[];
  /** Whether addresses were left out. */
  readonly isTruncated: boolean;
}

const addressOf = ({ addresses, hostname, nodeName, targetRef }: Endpoint): EndpointAddress => ({
  ip: addresses[0] ?? '',
  ...(hostname === undefined ? {} : { hostname }),
  ...(nodeName === undefined ? {} : { nodeName }),
  ...(targetRef === undefined ? {} : { targetRef }),
});

/** An unnamed port has no name in Endpoints, but an empty one in EndpointSlices. */
const portOf = ({ name = '', port = 0, protocol = 'TCP', appProtocol }: EndpointPort) => ({
  ...(name === '' ? {} : { name }),
  port,
  protocol,
  ...(appProtocol === undefined ? {} : { appProtocol }),
});

const byText =
  <T>(text: (value: T) => string) =>
  (a: T, b: T): number =>
    text(a) < text(b) ? -1 : 1;

/** Omits pods that are being deleted and are no longer ready. If there are too many addresses, ready ones come first. */
export function endpointsOf(slices: readonly Stored<'EndpointSlice'>[]): Contents {
  const groups = new Map<string, { ports: readonly EndpointPort[]; endpoints: Endpoint[] }>();
  for (const { ports = [], endpoints } of slices) {
    const key = canonicalJson(ports);
    const group = groups.getOrInsertComputed(key, () => ({ ports, endpoints: [] }));
    group.endpoints.push(...endpoints);
  }
  let slotsLeft = ADDRESS_LIMIT;
  let isTruncated = false;
  const take = (endpoints: readonly Endpoint[]): EndpointAddress[] => {
    const all = endpoints.map(addressOf).sort(byText(({ ip }) => ip));
    const taken = all.slice(0, slotsLeft);
    slotsLeft -= taken.length;
    isTruncated ||= taken.length < all.length;
    return taken;
  };
  const isReady = ({ conditions }: Endpoint): boolean => conditions?.ready !== false;
  const steady = [...groups].sort(byText(([key]) => key)).map(([, group]) => group);
  const ready = steady.map(({ endpoints }) => take(endpoints.filter(isReady)));
  const subsets = steady.flatMap(({ ports, endpoints }, index): EndpointSubset[] => {
    const others = endpoints.filter((one) => !isReady(one) && one.conditions?.terminating !== true);
    const addresses = ready[index]!;
    const notReadyAddresses = take(others);
    if (addresses.length === 0 && notReadyAddresses.length === 0) return [];
    return [
      {
        ...(addresses.length === 0 ? {} : { addresses }),
        ...(notReadyAddresses.length === 0 ? {} : { notReadyAddresses }),
        ...(ports.length === 0 ? {} : { ports: ports.map(portOf) }),
      },
    ];
  });
  return { subsets, isTruncated };
}
