// The resource usage of nodes and their containers, as their peers measure it: a port for `kubectl top` and
// autoscalers.

export interface ResourceUsage {
  /** In nanocores. */
  readonly cpuNanoCores: number;
  readonly memoryBytes: number;
}

export interface NodeUsage {
  /** The time of the measurement, by this peer's wall clock. */
  readonly takenAtMs: number;
  /** The duration over which the usage was measured. */
  readonly windowMs: number;
  readonly node: ResourceUsage;
  /** The containers of each pod, by its uid. */
  readonly pods: ReadonlyMap<string, readonly (ResourceUsage & { readonly name: string })[]>;
}

export interface UsageCollection {
  /** The usage of these nodes, keyed by node name. Nodes whose peers do not respond are left out. */
  readonly of: (nodes: readonly string[]) => Promise<ReadonlyMap<string, NodeUsage>>;
}
