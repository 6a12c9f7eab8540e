// The next step of a DaemonSet's rolling update, within maxSurge and maxUnavailable. Pure.
//
//   without surge   old pods end, and their nodes get new ones. At most maxUnavailable nodes are without an available
//                   pod, but old pods that are not available go at once
//   with surge      new pods come beside old ones, at most maxSurge at a time, and replace them when they are available

import type { DaemonNode, DaemonState } from './daemon-node.ts';

export interface UpdateLimits {
  readonly maxSurge: number;
  readonly maxUnavailable: number;
}

export interface UpdateStep {
  /** The nodes that get a new pod beside the old one. */
  readonly create: readonly string[];
  readonly end: readonly DaemonState[];
}

/** A node's old and new pod. There is at most one of each, since surplus pods are removed first. */
interface Pair {
  readonly daemonNode: DaemonNode;
  readonly old: DaemonState | undefined;
  readonly fresh: DaemonState | undefined;
}

function pairOf(daemonNode: DaemonNode): Pair {
  const staying = daemonNode.pods.filter(({ isTerminating }) => !isTerminating);
  return {
    daemonNode,
    old: staying.find(({ isUpdated }) => !isUpdated),
    fresh: staying.find(({ isUpdated }) => isUpdated),
  };
}

export function updateStep(nodes: readonly DaemonNode[], limits: UpdateLimits): UpdateStep {
  const pairs = nodes
    .filter(({ fit, pods }) => fit.shouldRun || pods.length > 0)
    .map((daemonNode) => pairOf(daemonNode));
  return limits.maxSurge === 0 ? replace(pairs, limits.maxUnavailable) : surge(pairs, limits);
}

function replace(pairs: readonly Pair[], maxUnavailable: number): UpdateStep {
  const isAway = ({ old, fresh }: Pair): boolean => (fresh ?? old)?.isAvailable !== true;
  const outdated = pairs.filter(({ old, fresh }) => old !== undefined && fresh === undefined);
  const allowance = Math.max(0, maxUnavailable - pairs.filter(isAway).length);
  const serving = outdated.filter((pair) => !isAway(pair)).slice(0, allowance);
  return { create: [], end: [...outdated.filter(isAway), ...serving].map(({ old }) => old!) };
}

function surge(pairs: readonly Pair[], { maxSurge }: UpdateLimits): UpdateStep {
  const doubled = pairs.filter(({ old, fresh }) => old !== undefined && fresh !== undefined);
  const outdated = pairs.filter(({ old, fresh }) => old !== undefined && fresh === undefined);
  const wanted = outdated.filter(({ daemonNode }) => daemonNode.fit.shouldRun);
  const unwanted = outdated.filter(({ daemonNode }) => !daemonNode.fit.shouldRun);
  const allowance = Math.max(
    0,
    maxSurge - doubled.filter(({ fresh }) => !fresh!.isAvailable).length,
  );
  const create = [
    ...wanted.filter(({ old }) => !old!.isAvailable),
    ...wanted.filter(({ old }) => old!.isAvailable).slice(0, allowance),
  ];
  // On a node that may not get a new pod, the old pod serves until enough pods are available.
  const available = pairs.filter(({ old, fresh }) => (old ?? fresh)?.isAvailable === true).length;
  const desired = pairs.filter(({ daemonNode }) => daemonNode.fit.shouldRun).length;
  const end = [
    ...doubled.filter(({ fresh }) => fresh!.isAvailable),
    ...unwanted.filter(({ old }) => !old!.isAvailable),
    ...unwanted.filter(({ old }) => old!.isAvailable).slice(0, Math.max(0, available - desired)),
  ];
  return {
    create: create.map(({ daemonNode }) => daemonNode.node),
    end: end.map(({ old }) => old!),
  };
}
