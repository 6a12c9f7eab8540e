// Counts pods by topology domain: all nodes with the same value of a topology key.

import type { NodeState } from '../node-state.ts';
import type { Counts } from './pod-counts.ts';

export interface TopologyDomains {
  /** The domain index of each node, from 0; -1 for nodes without the label. */
  readonly of: Int32Array;
  readonly count: number;
}

export function topologyDomainsOf(
  nodeStates: readonly NodeState[],
  topologyKey: string,
): TopologyDomains {
  const known = new Map<string, number>();
  const of = new Int32Array(nodeStates.length);
  for (const [at, { node }] of nodeStates.entries()) {
    const value = node.traits.labels[topologyKey];
    if (value === undefined) {
      of[at] = -1;
      continue;
    }
    const domain = known.getOrInsert(value, known.size);
    of[at] = domain;
  }
  return { of, count: known.size };
}

export interface DomainCounts {
  readonly domains: TopologyDomains;
  /** The number of pods in this node's domain; 0 for nodes without the label. */
  readonly near: (nodeState: NodeState) => number;
  readonly total: () => number;
  /** The lowest count among the eligible domains; Infinity when there are none. */
  readonly least: () => number;
  /** The number of eligible domains. */
  readonly size: number;
  readonly add: (nodeState: NodeState, pods: number) => void;
}

export interface DomainCountsOptions {
  readonly domains: TopologyDomains;
  readonly nodeStateOf: (node: string) => NodeState | undefined;
  readonly counts: Counts;
  /** Selects the nodes whose pods and domains count. Default: all. */
  readonly counted?: (nodeState: NodeState) => boolean;
  readonly nodeStates: readonly NodeState[];
}

export function createDomainCounts({
  domains,
  nodeStateOf,
  counts,
  counted,
  nodeStates,
}: DomainCountsOptions): DomainCounts {
  const pods = new Int32Array(domains.count);
  const isOpen = new Uint8Array(domains.count);
  const isCounted = (nodeState: NodeState): boolean =>
    domains.of[nodeState.at]! >= 0 && (counted === undefined || counted(nodeState));
  let total = 0;
  let least: number | undefined;
  const add = (nodeState: NodeState, more: number): void => {
    if (!isCounted(nodeState)) return;
    pods[domains.of[nodeState.at]!]! += more;
    total += more;
    least = undefined;
  };
  for (const nodeState of counted === undefined ? [] : nodeStates) {
    if (isCounted(nodeState)) isOpen[domains.of[nodeState.at]!] = 1;
  }
  for (const [node, count] of counts) {
    const nodeState = nodeStateOf(node);
    if (nodeState !== undefined) add(nodeState, count);
  }
  return {
    domains,
    near: (nodeState) => (domains.of[nodeState.at]! < 0 ? 0 : pods[domains.of[nodeState.at]!]!),
    total: () => total,
    least: () =>
      (least ??= pods.reduce((low, n, at) => (isOpen[at] && n < low ? n : low), Infinity)),
    size: isOpen.reduce((sum, one) => sum + one, 0),
    add,
  };
}
