// Computes a DaemonSet's status from its nodes.

import type { DaemonSet, DaemonSetStatus } from 'kubernetes-types/apps/v1.d.ts';
import type { DaemonNode } from './daemon-node.ts';

export function daemonStatus(
  set: DaemonSet,
  nodes: readonly DaemonNode[],
  collisionCount: number | undefined,
): DaemonSetStatus {
  const wanted = nodes.filter(({ fit }) => fit.shouldRun);
  // Of several pods on a node, such as during a surge, the first stands for the node.
  const first = wanted.flatMap(({ pods }) => pods.slice(0, 1));
  const numberAvailable = first.filter(({ isAvailable }) => isAvailable).length;
  return {
    desiredNumberScheduled: wanted.length,
    currentNumberScheduled: first.length,
    numberMisscheduled: nodes.filter(({ fit, pods }) => !fit.shouldRun && pods.length > 0).length,
    numberReady: first.filter(({ isReady }) => isReady).length,
    updatedNumberScheduled: first.filter(({ isUpdated }) => isUpdated).length,
    numberAvailable,
    numberUnavailable: wanted.length - numberAvailable,
    ...(collisionCount === undefined ? {} : { collisionCount }),
    ...(set.metadata?.generation === undefined
      ? {}
      : { observedGeneration: set.metadata.generation }),
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}
