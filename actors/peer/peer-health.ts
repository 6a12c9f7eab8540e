// Gives the Raft replica the mesh's view of peer health: which peers are alive, and how long others have been dead.

import type { Mesh } from '../../mesh/index.ts';
import type { Clock } from '../../runtime/index.ts';

export interface PeerHealth {
  readonly isAlive: (peer: string) => boolean;
  /**
   * 0 while the peer is alive. The time starts when this peer hears of the death, or when it is first asked about an
   * unknown peer.
   */
  readonly deadForMs: (peer: string) => number;
  readonly onSuspect: (suspected: () => void) => void;
}

export function peerHealth(mesh: Pick<Mesh, 'member' | 'onMember'>, clock: Clock): PeerHealth {
  const goneSince = new Map<string, number>();
  mesh.onMember(({ member: { peer, status } }) => {
    if (status === 'alive') goneSince.delete(peer);
    else if (status !== 'suspect' && !goneSince.has(peer)) goneSince.set(peer, clock.monotonicMs());
  });
  return {
    isAlive: (peer) => mesh.member(peer)?.status === 'alive',
    onSuspect: (suspected) =>
      void mesh.onMember(({ type, member }) => {
        if (type === 'status' && member.status !== 'alive') suspected();
      }),
    deadForMs: (peer) => {
      const status = mesh.member(peer)?.status;
      if (status === 'alive' || status === 'suspect') return 0;
      const since = goneSince.getOrInsertComputed(peer, () => clock.monotonicMs());
      return clock.monotonicMs() - since;
    },
  };
}

/** The other full peers of the zone, which this peer's Raft replica can ask to add it as a member. */
export const othersInZone = (mesh: Mesh, zone: string): string[] =>
  mesh
    .members()
    .filter(
      ({ peer, status, facts }) =>
        peer !== mesh.self && status === 'alive' && facts.zone === zone && facts.isLight !== true,
    )
    .map(({ peer }) => peer);
