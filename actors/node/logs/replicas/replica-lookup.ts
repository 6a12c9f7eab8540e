// Finds the peers that hold log replicas for peers that did not answer a search. Pure.

import type { Member } from '../../../../mesh/index.ts';

export interface ReplicaLocation {
  /** The peer that wrote the logs. */
  readonly peer: string;
  readonly node: string;
  /** The node that holds the replica. */
  readonly from: string;
}

/**
 * Includes machines that have left the cluster or rejoined as another peer. `answered` are the peers that returned
 * their own logs. With `only`, just that node's replicas.
 */
export const findLogReplicas = (
  members: readonly Member[],
  answered: ReadonlySet<string>,
  only: string | undefined,
): readonly ReplicaLocation[] =>
  members
    .filter(({ status }) => status === 'alive' || status === 'suspect')
    .flatMap(({ facts }) =>
      Object.entries(facts.logCopies ?? {}).map(([peer, node]) => ({
        peer,
        node,
        from: facts.name ?? '',
      })),
    )
    .filter(({ peer, node }) => !answered.has(peer) && (only ?? node) === node);
