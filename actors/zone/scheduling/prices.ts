// The hourly cost of a pod: its share of the price of its machine.

import { PRICE_KEY } from '../../objects/scheduling/node-price.ts';
import type { Tranche } from '../../objects/federation/capacity-offers.ts';
import type { NodeView } from './cluster-view.ts';
import type { Demand } from './demand.ts';

/** The price of a machine, or undefined when it has none that can be read. */
function priceOf({ node }: NodeView): number | undefined {
  const price = Number(node.metadata.annotations?.[PRICE_KEY] ?? NaN);
  return Number.isFinite(price) && price >= 0 ? price : undefined;
}

export interface Prices {
  readonly isPriced: boolean;
  /** The pod's share is the larger of its shares of CPU and of memory. */
  readonly ofPod: (demand: Demand, node: string) => number;
}

/** A machine without a price costs the median price. */
export function pricesOf(nodes: readonly NodeView[]): Prices {
  const known = new Map(nodes.map((node) => [node.traits.name, node]));
  const set = nodes.flatMap((node) => priceOf(node) ?? []).sort((a, b) => a - b);
  const median = set[Math.floor(set.length / 2)] ?? 0;
  return {
    isPriced: set.length > 0,
    ofPod: ({ allocation }, name) => {
      const node = known.get(name);
      if (node === undefined) return 0;
      const { cpuMillis, memoryBytes } = node.traits.allocatable;
      const part = Math.max(
        allocation.cpuMillis / Math.max(1, cpuMillis),
        allocation.memoryBytes / Math.max(1, memoryBytes),
      );
      return (priceOf(node) ?? median) * Math.min(1, part);
    },
  };
}

/** Groups replicas by price, the cheapest first. */
export function tranchesOf(prices: readonly number[]): Tranche[] {
  const counts = new Map<number, number>();
  for (const price of prices) counts.set(price, (counts.get(price) ?? 0) + 1);
  return [...counts]
    .sort(([one], [other]) => one - other)
    .map(([price, count]) => ({ price, count }));
}
