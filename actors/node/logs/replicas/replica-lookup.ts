// Finds who has copies of logs whose own peer did not answer. Pure.

import type { Member } from '../../../../mesh/index.ts';

export interface CopyFound {
  /** Whose logs they are. */
  readonly peer: string;
  readonly node: string;
  /** The node that has them. */
  readonly from: string;
}

/**
 * Also of machines that have left the cluster, or came back as another peer. `answered` are the peers that have told
 * what they have themselves. With `only`, those of this node.
 */
export const copiesFor = (
  members: readonly Member[],
  answered: readonly string[],
  only: string | undefined,
): readonly CopyFound[] =>
  members
    .filter(({ status }) => status === 'alive' || status === 'suspect')
    .flatMap(({ facts }) =>
      Object.entries(facts.logCopies ?? {}).map(([peer, node]) => ({
        peer,
        node,
        from: facts.name ?? '',
      })),
    )
    .filter(({ peer, node }) => !answered.includes(peer) && (only ?? node) === node);
