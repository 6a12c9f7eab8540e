// Chooses the peer that holds the replicas of this peer's pod logs. Pure.

import type { Member } from '../../../../mesh/index.ts';
import { hash32 } from '../../../kinds/values/stable-hash.ts';

/** The label of machines that fail together, such as those of one rack or building. */
const FAILURE_DOMAIN = 'topology.kubernetes.io/zone';

const domainOf = (member: Member | undefined): string | undefined =>
  member?.facts.labels?.[FAILURE_DOMAIN];

/** Whether the member is alive and accepts log replicas. */
export const canHold = (member: Member | undefined): boolean =>
  member?.facts.logCopies !== undefined &&
  (member.status === 'alive' || member.status === 'suspect');

/**
 * Prefers a peer in another failure domain, and then one that already has replicas, so that little is sent twice. Ties
 * are broken differently for each peer. `before` is the current choice.
 */
export function chooseReplicaHolder(
  self: string,
  members: readonly Member[],
  before?: string,
): string | undefined {
  const own = domainOf(members.find(({ peer }) => peer === self));
  const offers = members.filter((member) => member.peer !== self && canHold(member));
  const preferences: readonly ((member: Member) => boolean)[] = [
    (member) => domainOf(member) !== own,
    ({ peer }) => peer === before,
    ({ facts }) => Object.hasOwn(facts.logCopies ?? {}, self),
  ];
  const best = preferences.reduce((left, isPreferred) => {
    const preferred = left.filter(isPreferred);
    return preferred.length === 0 ? left : preferred;
  }, offers);
  // The hash mixes its first characters best.
  const ranked = best.map(({ peer }) => ({ peer, rank: hash32(`${peer}/${self}`) }));
  return ranked.sort((a, b) => a.rank - b.rank || (a.peer < b.peer ? -1 : 1))[0]?.peer;
}
