// Which zones vote: 1, 3 or 5, like the voters inside a zone. Pure.

import type { Charter } from '../../../objects/federation/charter.ts';

export interface VoterFacts {
  /** Zones that hold a lease in this zone. This zone always counts as reachable. */
  readonly reachable: ReadonlySet<string>;
  /** Zones that have been unreachable for so long that another zone takes over their vote. */
  readonly lost: ReadonlySet<string>;
}

/**
 * Voters keep their vote, except for lost zones that another zone can replace. Only reachable zones are given a vote,
 * witnesses first, since voting is their purpose.
 */
export function votingZones(
  { voters, zones }: Pick<Charter, 'voters' | 'zones'>,
  { reachable, lost }: VoterFacts,
): readonly string[] {
  const names = Object.keys(zones);
  const count = names.length >= 5 ? 5 : names.length >= 3 ? 3 : 1;
  const present = voters.filter((zone) => Object.hasOwn(zones, zone));
  const others = names.filter((zone) => !voters.includes(zone) && reachable.has(zone));
  const isWitness = (zone: string): boolean => zones[zone]?.isWitness === true;
  const ranked = [
    ...present.filter((zone) => !lost.has(zone)),
    ...others.filter(isWitness),
    ...others.filter((zone) => !isWitness(zone)),
    ...present.filter((zone) => lost.has(zone)),
  ];
  const chosen = ranked.slice(0, count);
  return chosen.length % 2 === 0 ? chosen.slice(0, -1) : chosen;
}
