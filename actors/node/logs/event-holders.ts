// Chooses the peers that archive an Event when it is deleted from the store. Every peer computes the same result. Pure.

import type { Member } from '../../../mesh/index.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';

/** Two peers archive each Event, so that one of them may be lost. */
const HOLDERS = 2;

export function eventHoldersOf(uid: string, members: readonly Member[]): readonly string[] {
  return members
    .filter(({ status, facts }) => status === 'alive' && facts.isWitness !== true)
    .map(({ peer }) => ({ peer, rank: hash32(`${uid}/${peer}`) }))
    .sort((a, b) => a.rank - b.rank || (a.peer < b.peer ? -1 : 1))
    .slice(0, HOLDERS)
    .map(({ peer }) => peer);
}
