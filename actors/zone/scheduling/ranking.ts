// Ranks the nodes of one failure domain by score, for all pods with the same demand: a binary heap that scores outdated
// entries again.

import type { OpenNodeState } from './node-state.ts';

export interface Ranked {
  readonly nodeState: OpenNodeState;
  /** The score, computed when the node state had this `version`. */
  points: number;
  version: number;
}

/** Computes a node's score; undefined when it can take no more such pods. */
export type ScoreNode = (nodeState: OpenNodeState) => number | undefined;

export interface Best {
  readonly nodeState: OpenNodeState;
  readonly points: number;
}

export interface Ranking {
  /**
   * The node with the highest current score, minus its cost for this particular pod, which is Infinity where the pod
   * cannot run. This is fast while few nodes have a cost. Full nodes are dropped on the way.
   */
  readonly best: (costOf: (nodeState: OpenNodeState) => number) => Best | undefined;
}

function siftUp(heap: Ranked[], from: number): void {
  let at = from;
  while (at > 0) {
    const parent = (at - 1) >> 1;
    if (heap[parent]!.points >= heap[at]!.points) return;
    [heap[at], heap[parent]] = [heap[parent]!, heap[at]!];
    at = parent;
  }
}

function siftDown(heap: Ranked[], from: number): void {
  let at = from;
  for (;;) {
    const left = 2 * at + 1;
    const right = left + 1;
    let top = at;
    if (left < heap.length && heap[left]!.points > heap[top]!.points) top = left;
    if (right < heap.length && heap[right]!.points > heap[top]!.points) top = right;
    if (top === at) return;
    [heap[at], heap[top]] = [heap[top]!, heap[at]!];
    at = top;
  }
}

/**
 * Each placement lowers a node's score (except slightly where it evens out the use), so an outdated score is too high.
 * It is enough to score the top entry again until it is current; the others need not be looked at.
 */
export function createRanking(entries: readonly Ranked[], scoreNode: ScoreNode): Ranking {
  const heap = [...entries];
  for (let at = (heap.length >> 1) - 1; at >= 0; at--) siftDown(heap, at);
  const dropTop = (): void => {
    const last = heap.pop()!;
    if (heap.length === 0) return;
    heap[0] = last;
    siftDown(heap, 0);
  };
  const current = (): Ranked | undefined => {
    for (;;) {
      const top = heap[0];
      if (top === undefined || top.version === top.nodeState.version) return top;
      const points = scoreNode(top.nodeState);
      if (points === undefined) dropTop();
      else {
        top.points = points;
        top.version = top.nodeState.version;
        siftDown(heap, 0);
      }
    }
  };
  return {
    best: (costOf) => {
      let best: Best | undefined;
      const aside: Ranked[] = [];
      for (let top = current(); top !== undefined; top = current()) {
        if (best !== undefined && top.points <= best.points) break;
        const cost = costOf(top.nodeState);
        const points = top.points - cost;
        if (points > (best?.points ?? -Infinity)) best = { nodeState: top.nodeState, points };
        if (cost <= 0) break;
        aside.push(top);
        dropTop();
      }
      for (const entry of aside) {
        heap.push(entry);
        siftUp(heap, heap.length - 1);
      }
      return best;
    },
  };
}
