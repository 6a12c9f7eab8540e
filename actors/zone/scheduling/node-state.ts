// A node's state while a batch is decided: what it has left after the placements made so far.

import { isAnyTaken } from '../../kinds/pod/host-ports.ts';
import type { PodAllocation } from '../../kinds/pod/pod-requests.ts';
import type { NodeView } from './cluster-view.ts';

export interface NodeState {
  readonly node: NodeView;
  /** The node's index in the batch. */
  readonly at: number;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly pods: number;
  /** The node's free amount of an extended resource, or of huge pages. */
  readonly leftOf: (resource: string) => number;
  readonly arePortsFree: (ports: readonly string[]) => boolean;
  /** Counts placements; a score from an earlier version is outdated. */
  readonly version: number;
}

/** A node state that only the batch that created it may change. */
export interface OpenNodeState extends NodeState {
  readonly take: (allocation: PodAllocation) => void;
}

/** A class, because a batch may make one for every node of the zone, and few of them get a pod. */
class BatchNodeState implements OpenNodeState {
  readonly node: NodeView;
  readonly at: number;
  cpuMillis: number;
  memoryBytes: number;
  storageBytes: number;
  pods: number;
  version = 0;
  #taken: { readonly ports: Set<string>; readonly others: Map<string, number> } | undefined;

  constructor(node: NodeView, at: number) {
    const { allocatable } = node.traits;
    this.node = node;
    this.at = at;
    this.cpuMillis = allocatable.cpuMillis - node.use.cpuMillis;
    this.memoryBytes = allocatable.memoryBytes - node.use.memoryBytes;
    this.storageBytes = allocatable.storageBytes - node.use.storageBytes;
    this.pods = allocatable.pods - node.use.podCount;
  }

  leftOf(resource: string): number {
    const { traits, use } = this.node;
    const taken = this.#taken?.others.get(resource) ?? 0;
    return (traits.allocatable.others[resource] ?? 0) - (use.others[resource] ?? 0) - taken;
  }

  arePortsFree(ports: readonly string[]): boolean {
    if (ports.length === 0) return true;
    return (
      !isAnyTaken(ports, this.#taken?.ports ?? []) && !isAnyTaken(ports, this.node.use.hostPorts)
    );
  }

  take({ cpuMillis, memoryBytes, storageBytes = 0, hostPorts, others = {} }: PodAllocation): void {
    this.cpuMillis -= cpuMillis;
    this.memoryBytes -= memoryBytes;
    this.storageBytes -= storageBytes;
    this.pods -= 1;
    this.version += 1;
    this.#taken ??= { ports: new Set(), others: new Map() };
    for (const port of hostPorts) this.#taken.ports.add(port);
    for (const [name, amount] of Object.entries(others)) {
      this.#taken.others.set(name, (this.#taken.others.get(name) ?? 0) + amount);
    }
  }
}

export const openNodeState = (node: NodeView, at: number): OpenNodeState =>
  new BatchNodeState(node, at);
