// Counts pods by topology domain: all nodes with the same value of a topology key.

import type { NodeState } from '../node-state.ts';
import type { Counts } from './pod-counts.ts';

export interface TopologyDomains {
  /** The domain index of each node, from 0; -1 for nodes without the label. */
  readonly of: Int32Array;
  readonly count: number;
}

export function topologyDomainsOf(
  seats: readonly NodeState[],
  topologyKey: string,
): TopologyDomains {
  const known = new Map<string, number>();
  const of = new Int32Array(seats.length);
  for (const [at, { node }] of seats.entries()) {
    const value = node.traits.labels[topologyKey];
    if (value === undefined) {
      of[at] = -1;
      continue;
    }
    const place = known.get(value) ?? known.size;
    known.set(value, place);
    of[at] = place;
  }
  return { of, count: known.size };
}

export interface DomainCounts {
  readonly places: TopologyDomains;
  /** The number of pods in this node's domain; 0 for nodes without the label. */
  readonly near: (seat: NodeState) => number;
  readonly total: () => number;
  /** The lowest count among the eligible domains; Infinity when there are none. */
  readonly least: () => number;
  /** The number of eligible domains. */
  readonly size: number;
  readonly add: (seat: NodeState, pods: number) => void;
}

export interface DomainCountsOptions {
  readonly places: TopologyDomains;
  readonly seatOf: (node: string) => NodeState | undefined;
  readonly counts: Counts;
  /** Selects the nodes whose pods and domains count. Default: all. */
  readonly counted?: (seat: NodeState) => boolean;
  readonly seats: readonly NodeState[];
}

export function createDomainCounts({
  places,
  seatOf,
  counts,
  counted,
  seats,
}: DomainCountsOptions): DomainCounts {
  const pods = new Int32Array(places.count);
  const isOpen = new Uint8Array(places.count);
  const isCounted = (seat: NodeState): boolean =>
    places.of[seat.at]! >= 0 && (counted === undefined || counted(seat));
  let total = 0;
  let least: number | undefined;
  const add = (seat: NodeState, more: number): void => {
    if (!isCounted(seat)) return;
    pods[places.of[seat.at]!]! += more;
    total += more;
    least = undefined;
  };
  for (const seat of counted === undefined ? [] : seats) {
    if (isCounted(seat)) isOpen[places.of[seat.at]!] = 1;
  }
  for (const [node, count] of counts) {
    const seat = seatOf(node);
    if (seat !== undefined) add(seat, count);
  }
  return {
    places,
    near: (seat) => (places.of[seat.at]! < 0 ? 0 : pods[places.of[seat.at]!]!),
    total: () => total,
    least: () =>
      (least ??= pods.reduce((low, n, at) => (isOpen[at] && n < low ? n : low), Infinity)),
    size: isOpen.reduce((sum, one) => sum + one, 0),
    add,
  };
}
