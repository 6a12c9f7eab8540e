// The message of an evicted pod, in the words that Kubernetes' users search for. Pure.

import { formatQuantity } from '../../../values/quantity.ts';
import { requested, resourceOf, usedBy, type Resource, type UsingPod } from './eviction-order.ts';
import type { Signal } from './signals.ts';
import type { Shortage } from './thresholds.ts';

/** The reason of the pod's failure and of its Event. */
export const EVICTED = 'Evicted';

const NAMES: Readonly<Record<Signal, string>> = {
  'memory.available': 'memory',
  'nodefs.available': 'ephemeral-storage',
  'nodefs.inodesFree': 'inodes',
  'imagefs.available': 'ephemeral-storage',
  'imagefs.inodesFree': 'inodes',
  'pid.available': 'pids',
};

export const amountText = (amount: number, resource: Resource): string =>
  formatQuantity({
    nanos: BigInt(Math.round(amount)) * 1_000_000_000n,
    format: resource === 'pids' ? 'decimal' : 'binary',
  });

export function shortageMessage(
  { threshold, least, reading }: Shortage,
  { pod, containers }: UsingPod,
): string {
  const name = NAMES[threshold.signal];
  const resource = name === 'inodes' ? 'pids' : resourceOf(threshold.signal);
  const node =
    `The node was low on resource: ${name}. ` +
    `Threshold quantity: ${amountText(least, resource)}, available: ${amountText(reading.available, resource)}. `;
  if (name === 'inodes') return node;
  const specs = new Map(pod.spec?.containers.map((spec) => [spec.name, spec.resources]));
  const greedy = containers.flatMap((container) => {
    const used = usedBy(container, resource);
    const request = requested(specs.get(container.name), resource);
    if (used <= request) return [];
    return `Container ${container.name} was using ${amountText(used, resource)}, request is ${amountText(request, resource)}, has larger consumption of ${name}. `;
  });
  return node + greedy.join('');
}
