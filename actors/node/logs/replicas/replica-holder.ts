// Chooses the peer that holds the replicas of this peer's pod logs. Pure.

import type { Member } from '../../../../mesh/index.ts';
import { hash32 } from '../../../kinds/values/stable-hash.ts';

/** The label of machines that fail together, such as those of one rack or building. */
const FAILURE_DOMAIN = 'topology.kubernetes.io/zone';

const domainOf = (member: Member | undefined): string | undefined =>
  member?.facts.labels?.[FAILURE_DOMAIN];

/**
 * Whether the member is alive and accepts log replicas. Peers of the first release do not advertise that, and are not
 * used.
 */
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
  const offers = members
    .filter((member) => member.peer !== self && canHold(member))
    .map((member) => {
      const { peer, facts } = member;
      const isKnown = facts.logCopies !== undefined && Object.hasOwn(facts.logCopies, self);
      const merits = [domainOf(member) !== own, peer === before, isKnown];
      const merit = merits.reduce((sum, has) => sum * 2 + Number(has), 0);
      // The hash mixes its first characters best.
      return { peer, merit, rank: hash32(`${peer}/${self}`) };
    });
  offers.sort((a, b) => b.merit - a.merit || a.rank - b.rank || (a.peer < b.peer ? -1 : 1));
  return offers[0]?.peer;
}
