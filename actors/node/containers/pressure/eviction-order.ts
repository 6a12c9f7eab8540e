// Decides which pod is evicted first under node pressure. Pure; the order is the kubelet's.
//
//   1. pods that use more than they requested     so BestEffort comes before Guaranteed, and before Burstable within its request
//   2. lower priority
//   3. higher use beyond the request              for process IDs: higher use

import type { Stored } from '../../../kinds/kinds.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import { quantityUnits } from '../../../values/quantity.ts';
import type { ContainerUsage } from '../driver/container-driver.ts';
import type { Signal } from './signals.ts';

/** Pods with this priority are critical for the machine itself and are never evicted. */
const CRITICAL_PRIORITY = 2_000_000_000;
const CRITICAL_CLASSES = ['system-node-critical', 'system-cluster-critical'];

/** A resource that pods request and use, by its name in manifests. */
export type Resource = 'memory' | 'ephemeral-storage' | 'pids';

export function resourceOf(signal: Signal): Resource {
  if (signal === 'memory.available') return 'memory';
  return signal === 'pid.available' ? 'pids' : 'ephemeral-storage';
}

/** A pod with the use of each of its containers. */
export interface UsingPod {
  readonly pod: Stored<'Pod'>;
  readonly containers: readonly ContainerUsage[];
  /** The pod's disk usage that belongs to no single container: volumes and logs. */
  readonly sharedBytes: number;
}

export function isCritical({ spec }: Stored<'Pod'>): boolean {
  const { priority = 0, priorityClassName = '' } = spec ?? {};
  return priority >= CRITICAL_PRIORITY || CRITICAL_CLASSES.includes(priorityClassName);
}

export function usedBy(container: ContainerUsage, resource: Resource): number {
  switch (resource) {
    case 'memory':
      return container.memoryBytes;
    case 'ephemeral-storage':
      return container.diskBytes ?? 0;
    case 'pids':
      return container.pids ?? 0;
  }
}

function evictionRankOf(using: UsingPod, resource: Resource) {
  const { pod, containers, sharedBytes } = using;
  const own = containers.reduce((sum, one) => sum + usedBy(one, resource), 0);
  const used = resource === 'ephemeral-storage' ? own + sharedBytes : own;
  const beyond = used - requestOf(pod, resource);
  return {
    using,
    used,
    // Pods cannot request processes, so only their priority and number count.
    isBeyond: resource !== 'pids' && beyond > 0,
    priority: pod.spec?.priority ?? 0,
    beyond,
  };
}

function requestOf(pod: Stored<'Pod'>, resource: Resource): number {
  if (resource === 'memory') return podRequests(pod).memoryBytes;
  if (resource === 'pids') return 0;
  const { containers = [] } = pod.spec ?? {};
  return containers.reduce((sum, { resources }) => sum + requested(resources, resource), 0);
}

/** The amount that one container requests. */
export const requested = (
  resources: { readonly requests?: Readonly<Record<string, string>> } | undefined,
  resource: Resource,
): number => quantityUnits(resources?.requests?.[resource]);

/** The pods that may be evicted, in order. */
export function evictionOrder(pods: readonly UsingPod[], resource: Resource): readonly UsingPod[] {
  return pods
    .filter(({ pod }) => !isCritical(pod))
    .map((using) => evictionRankOf(using, resource))
    // Evicting a pod that uses none of the resource does not help. Pids are exempt from this filter, as not every
    // engine counts them.
    .filter(({ used }) => used > 0 || resource === 'pids')
    .sort(
      (a, b) =>
        Number(b.isBeyond) - Number(a.isBeyond) || a.priority - b.priority || b.beyond - a.beyond,
    )
    .map(({ using }) => using);
}
