// Updates a node's resource usage for an added or removed pod, while rebalancing moves are planned.

import type { PodAllocation } from '../../../kinds/pod/pod-requests.ts';
import type { NodeUse } from '../cluster-view.ts';

export const useWithout = (use: NodeUse, held: PodAllocation): NodeUse => ({
  ...changedUse(use, held, -1),
  hostPorts: new Set([...use.hostPorts].filter((port) => !held.hostPorts.includes(port))),
});

export const useWith = (use: NodeUse, held: PodAllocation): NodeUse => ({
  ...changedUse(use, held, 1),
  hostPorts: new Set([...use.hostPorts, ...held.hostPorts]),
});

function changedUse(use: NodeUse, held: PodAllocation, pods: 1 | -1): Omit<NodeUse, 'hostPorts'> {
  const others = { ...use.others };
  for (const [name, amount] of Object.entries(held.others ?? {})) {
    others[name] = (others[name] ?? 0) + pods * amount;
  }
  return {
    record: use.record,
    cpuMillis: use.cpuMillis + pods * held.cpuMillis,
    memoryBytes: use.memoryBytes + pods * held.memoryBytes,
    storageBytes: use.storageBytes + pods * (held.storageBytes ?? 0),
    others,
    podCount: use.podCount + pods,
  };
}
