// The resource usage of nodes and their containers, as their peers measure it: a port for `kubectl top` and
// autoscalers.

export interface ResourceUsage {
  /** In nanocores. */
  readonly cpuNanoCores: number;
  readonly memoryBytes: number;
}

export interface NodeUsage {
  /** By this peer's wall clock. */
  readonly takenAtMs: number;
  /** The time over which it was measured. */
  readonly windowMs: number;
  readonly node: ResourceUsage;
  /** The containers of each pod, by its uid. */
  readonly pods: ReadonlyMap<string, readonly (ResourceUsage & { readonly name: string })[]>;
}

export interface UsageCollection {
  /** By the name of the node; nodes whose peers do not answer are missing. */
  readonly of: (nodes: readonly string[]) => Promise<ReadonlyMap<string, NodeUsage>>;
}
