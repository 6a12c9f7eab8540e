// Chooses the peers that archive an Event when it is deleted from the store. Every peer computes the same result. Pure.

import type { Member } from '../../../mesh/index.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';

/** Two peers archive each Event, so that one of them may be lost. */
const HOLDERS = 2;

/**
 * Rendezvous hashing. The scan ends at the second member that ranks before this peer, which takes a logarithmic number
 * of hashes on average.
 */
export function isEventHolder(uid: string, self: string, members: readonly Member[]): boolean {
  const own = hash32(`${uid}/${self}`);
  let isCandidate = false;
  let before = 0;
  for (const { peer, status, facts } of members) {
    // A light peer sees only the Events of its own node.
    if (status !== 'alive' || facts.isWitness === true || facts.isLight === true) continue;
    if (peer === self) isCandidate = true;
    const rank = hash32(`${uid}/${peer}`);
    if ((rank < own || (rank === own && peer < self)) && ++before === HOLDERS) return false;
  }
  return isCandidate;
}
