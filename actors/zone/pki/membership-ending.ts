// Ends the membership of peers that left, at the leader, so that they can only come back with a new token.

import type { Store } from '../../../consensus/index.ts';
import type { Member, Mesh } from '../../../mesh/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { endMembershipTransaction } from './ended-membership.ts';
import { decodePeer, peerKey } from './records.ts';

/** The retry delay for recording the end of a membership. Until the write succeeds, the peer can still connect. */
const RETRY_MS = 1_000;

export function membershipEnding(
  store: Store,
  mesh: Pick<Mesh, 'members' | 'onMember'>,
): LoopDefinition {
  /** Returns false when it must be tried again. */
  const end = async ({ peer, incarnation }: Member, atMs: number): Promise<boolean> => {
    const kv = store.view.get(peerKey(peer));
    if (kv === undefined) return true;
    const { endedAtMs, goneIncarnation = 0 } = decodePeer(kv);
    // The peer left before it was admitted again, so its new membership continues.
    if (endedAtMs !== undefined || incarnation <= goneIncarnation) return true;
    const ending = { atMs, by: 'leaving', incarnation } as const;
    const written = await store.transact(
      endMembershipTransaction(store.view, kv, ending),
      inNameOf({ type: 'leader' }),
    );
    return written.ok && written.value.succeeded;
  };

  return {
    watch: ({ wake }) => [
      mesh.onMember(({ type }) => {
        if (type === 'status') wake();
      }),
      store.onStatus(wake),
    ],
    step: async ({ clock }) => {
      if (store.status().role !== 'leader') return undefined;
      const left = mesh.members().filter(({ status }) => status === 'left');
      const ended = await Promise.all(left.map((member) => end(member, clock.wallMs())));
      return ended.includes(false) ? RETRY_MS : undefined;
    },
  };
}
