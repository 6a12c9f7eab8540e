// Finds the endpoints of a spread Service that belong to this zone, and the pods behind them. Pure.
//
// Hand-written EndpointSlices are mirrored into every zone. An external address means the same everywhere, but a pod's
// address would lead to an unrelated pod in another zone.

import type { StoreView } from '../../../consensus/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { canonicalAddress } from '../../values/cidr.ts';
import type { ObjectView } from '../objects.ts';
import { isWithin } from '../routing/foreign-addresses.ts';
import { networkOf, type ZoneNetwork } from '../routing/zone-network.ts';
import { spreadOf } from './charter.ts';

type Slice = Stored<'EndpointSlice'>;

/** The slices without the endpoints that name a pod or a node of another zone. */
export function localSlices(
  view: Pick<ObjectView, 'get' | 'getByUid'>,
  records: Pick<StoreView, 'get'>,
  { metadata, spec }: Stored<'Service'>,
  slices: readonly Slice[],
): readonly Slice[] {
  const hasSelector = Object.keys(spec?.selector ?? {}).length > 0;
  const spread = hasSelector ? undefined : spreadOf(records, metadata.namespace);
  if (spread === undefined) return slices;
  const { pods } = networkOf(records);
  const isLocal = ({ targetRef, nodeName, addresses }: Slice['endpoints'][number]): boolean => {
    if (targetRef?.uid !== undefined) return view.getByUid('Pod', targetRef.uid) !== undefined;
    if (nodeName !== undefined && view.get('Node', '', nodeName) === undefined) return false;
    return spread.isHome || !addresses.some((address) => isWithin(pods, address));
  };
  return slices.map((slice) => ({ ...slice, endpoints: slice.endpoints.filter(isLocal) }));
}

/** The pod of this zone that has this address in its node's pod range. */
export function podAtAddress(
  view: Pick<ObjectView, 'list' | 'podsOnNode'>,
  { pods }: ZoneNetwork,
  text: string,
): Stored<'Pod'> | undefined {
  if (!isWithin(pods, text)) return undefined;
  const address = canonicalAddress(text) ?? '';
  const node = view.list('Node').find(({ spec }) => isWithin(spec?.podCIDRs ?? [], address));
  if (node === undefined) return undefined;
  return view.podsOnNode(node.metadata.name).find((pod) => {
    const { podIP, podIPs = [] } = pod.status ?? {};
    return !isPodTerminal(pod) && (podIP === address || podIPs.some(({ ip }) => ip === address));
  });
}
