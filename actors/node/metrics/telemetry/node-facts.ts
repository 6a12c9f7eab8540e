// Converts a peer's Node object to facts for the mesh. Pure.

import {
  LABELS_LIMIT,
  TAINTS_LIMIT,
  PUBLIC_ADDRESSES_LIMIT,
  type NodeFacts,
} from '../../../../mesh/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { PRICE_KEY } from '../../../objects/scheduling/node-price.ts';
import { publicAddressesOf } from '../../../objects/routing/machine-ports.ts';

/** Contains every key that comes from the Node, so that removed values are removed in the mesh as well. */
export function nodeFacts(node: Stored<'Node'>): NodeFacts {
  const { labels = {}, annotations = {} } = node.metadata;
  const { taints = [], unschedulable } = node.spec ?? {};
  const price = annotations[PRICE_KEY];
  const drivers = annotations['skein.dev/drivers'];
  const publicAddresses = publicAddressesOf(node).slice(0, PUBLIC_ADDRESSES_LIMIT);
  return {
    labels: Object.fromEntries(Object.entries(labels).sort(byKey).slice(0, LABELS_LIMIT)),
    taints: taints.slice(0, TAINTS_LIMIT).map(({ key, value, effect }) => ({
      key,
      ...(value !== undefined && { value }),
      effect,
    })),
    isCordoned: unschedulable === true,
    ...(drivers !== undefined && { drivers: drivers.split(',') }),
    ...(price !== undefined && { price }),
    publicAddresses: publicAddresses.length === 0 ? undefined : publicAddresses,
    ...amountsOf('capacity', node),
    ...amountsOf('allocatable', node),
  };
}

const byKey = ([a]: [string, string], [b]: [string, string]): number => (a < b ? -1 : 1);

function amountsOf(which: 'capacity' | 'allocatable', { status }: Stored<'Node'>): NodeFacts {
  const { cpu, memory, pods } = status?.[which] ?? {};
  if (cpu === undefined || memory === undefined || pods === undefined) return {};
  return { [which]: { cpu, memory, pods } };
}
