// Decides which live peer should hold a duty, by rendezvous hashing, so that a death moves only the dead peer's duties.

import { hash32 } from '../../kinds/values/stable-hash.ts';

/** MurmurHash3's finalizer. FNV alone mixes the last characters too weakly to rank peers. */
function avalanche(hash: number): number {
  let mixed = hash;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return (mixed ^ (mixed >>> 16)) >>> 0;
}

/** The peers in order of preference for `duty`; the same order on every peer that knows the same peers. */
export function rendezvousOrder(duty: string, peers: readonly string[]): readonly string[] {
  return peers
    .map((peer) => ({ peer, weight: avalanche(hash32(`${duty}\n${peer}`)) }))
    .sort((a, b) => b.weight - a.weight || (a.peer < b.peer ? -1 : 1))
    .map(({ peer }) => peer);
}
