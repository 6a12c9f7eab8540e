// Ends the membership of peers that left, at the leader, so that they can only come back with a new token.

import type { Store } from '../../../consensus/index.ts';
import type { Member, Mesh } from '../../../mesh/index.ts';
import type { Clock, Timer } from '../../../runtime/index.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { endMembershipTransaction } from './ended-membership.ts';
import { parsePeer, peerKey } from './records.ts';

/** The retry delay for recording the end of a membership. Until the write succeeds, the peer can still connect. */
const RETRY_MS = 1_000;

/** Watches members and leadership; returns a function that stops it. */
export function endMemberships(
  store: Store,
  mesh: Pick<Mesh, 'members' | 'onMember'>,
  clock: Clock,
): () => void {
  const inProgress = new Set<string>();
  let again: Timer | undefined;
  let isStopped = false;

  /** Returns false when it must be tried again. */
  const end = async ({ peer, incarnation }: Member): Promise<boolean> => {
    const kv = store.view.get(peerKey(peer));
    if (kv === undefined) return true;
    const { endedAtMs, goneIncarnation = 0 } = parsePeer(kv.value);
    // The peer left before it was admitted again, so its new membership continues.
    if (endedAtMs !== undefined || incarnation <= goneIncarnation) return true;
    const ending = { atMs: clock.wallMs(), by: 'leaving', incarnation } as const;
    const written = await store.transact(
      endMembershipTransaction(store.view, kv, ending),
      inNameOf({ type: 'leader' }),
    );
    return written.ok && written.value.succeeded;
  };

  const check = (): void => {
    if (store.status().role !== 'leader') return;
    for (const member of mesh.members()) {
      const { peer, status } = member;
      if (status !== 'left' || inProgress.has(peer)) continue;
      inProgress.add(peer);
      void end(member).then((isDone) => {
        inProgress.delete(peer);
        if (isDone || isStopped) return;
        again?.cancel();
        again = clock.setTimer(RETRY_MS, check);
      });
    }
  };
  const stops = [
    mesh.onMember(({ type }) => {
      if (type === 'status') check();
    }),
    store.onStatus(check),
  ];
  return () => {
    isStopped = true;
    again?.cancel();
    stops.forEach((stop) => stop());
  };
}
