// A leader's write guard in front of an in-memory store, so that each feature's tests also show that the guard accepts
// its writes.

import type { DutyDefinition } from '../../../../actors/zone/duties/duty.ts';
import { createAuthorization } from '../../../../actors/api/authorization/authorizer.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createPeerWriteGuard } from '../../../../actors/peer/write-guard.ts';
import type { ProposalGuard, Store } from '../../../../consensus/index.ts';
import { failed, type Clock } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

/** As a peer makes it, for a zone without admission where each peer is named by its id. */
export function judgeOf(
  store: Store,
  clock: Clock,
  duties: readonly DutyDefinition[] = [],
): ProposalGuard {
  const objects = createObjects(store);
  return createPeerWriteGuard({
    store,
    objects,
    authorization: createAuthorization(objects.view),
    duties,
    publishedName: (peer) => peer,
    clock,
    log: createRingLogger(clock, 10),
  });
}

/** The store as `peer` sees it: the write guard of the leader, which is another peer, checks its writes. */
export const judgedStore = (
  store: Store,
  peer: string,
  judge: ProposalGuard,
  isJudged: (onBehalfOf: string | undefined) => boolean = () => true,
): Store => ({
  ...store,
  transact: async (transaction, options = {}) => {
    const { onBehalfOf } = options;
    const proposal = { peer, isOwn: false, onBehalfOf, transaction };
    const refusal = isJudged(onBehalfOf) ? judge(proposal) : undefined;
    return refusal === undefined ? store.transact(transaction, options) : failed(refusal);
  },
});
