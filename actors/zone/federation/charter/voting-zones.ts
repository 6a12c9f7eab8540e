// Which zones vote: 1, 3 or 5, like the voters inside a zone. Pure.

import type { Charter } from '../../../objects/federation/charter.ts';

export interface VoterFacts {
  /** Zones that hold a lease here; this one is always heard. */
  readonly heard: ReadonlySet<string>;
  /** Silent for so long that another zone votes in their place. */
  readonly lost: ReadonlySet<string>;
}

/**
 * Who votes stays, but for lost ones where another zone can vote instead. A zone without a vote gets one while it is
 * heard, witnesses first, since they are there for that.
 */
export function votingZones(
  { voters, zones }: Pick<Charter, 'voters' | 'zones'>,
  { heard, lost }: VoterFacts,
): readonly string[] {
  const names = Object.keys(zones);
  const count = names.length >= 5 ? 5 : names.length >= 3 ? 3 : 1;
  const present = voters.filter((zone) => Object.hasOwn(zones, zone));
  const others = names.filter((zone) => !voters.includes(zone) && heard.has(zone));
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
