// One run of the charter's protocol from its seed: five zones in a storm, judged at each step.
//
//   judges   one charter a version; never two zones at once that are surely the home of one namespace

import type { Charter } from '../../../actors/objects/federation/charter.ts';
import type { CharterEdit } from '../../../actors/zone/federation/charter/next-charter.ts';
import {
  createSeededRandom,
  failed,
  ok,
  pick,
  shuffled,
  SkeinError,
} from '../../../runtime/index.ts';
import type { SeededRandom } from '../../../runtime/index.ts';
import type { Flaw } from './planted-bugs.ts';
import { createStorm } from './storm.ts';
import { createSimulatedZone } from './zone.ts';
import type { SimulatedZone } from './zone.ts';

const NAMES = ['aws', 'office', 'oslo', 'paris', 'rome'];

/** How often what happens. Each is a part of 1, but for the pace. */
export interface StormPlan {
  readonly minutes: number;
  /** Wishes that change the voters, or give a home away. */
  readonly voters: number;
  readonly gives: number;
  /** The time between wishes, as a part of the usual one. */
  readonly pace: number;
  /** Decisions that are not told to a zone. */
  readonly deaf: number;
  /** Runs in which most voting zones are off for minutes, and a survivor goes on alone. */
  readonly disasters: number;
}

const usual: StormPlan = {
  minutes: 20,
  voters: 0.1,
  gives: 0.1,
  pace: 1,
  deaf: 0,
  disasters: 0.25,
};

export interface CharterReport {
  readonly seed: number;
  readonly wrongs: readonly string[];
  readonly changes: number;
  /** Homes that moved. */
  readonly moves: number;
  /** New epochs after a disaster. */
  readonly recoveries: number;
}

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const founding: Charter = {
  epoch: 1,
  version: 1,
  voters: ['aws', 'office', 'oslo'],
  zones: Object.fromEntries(NAMES.map((name) => [name, entry])),
  namespaces: { blog: { home: 'office', term: 1 }, shop: { home: 'aws', term: 1 } },
};

const NOTHING = failed(new SkeinError('invalid', 'there is nothing to wish'));

/** What decided charters of one line have in common. */
const lineOf = ({ recoveries = [] }: Charter): string => JSON.stringify(recoveries);

export function runCharter(
  seed: number,
  { flaw = {}, plan = {} }: { readonly flaw?: Flaw; readonly plan?: Partial<StormPlan> } = {},
): CharterReport {
  const { minutes, voters, gives, pace, deaf, disasters } = { ...usual, ...plan };
  const random = createSeededRandom(seed);
  const storm = createStorm(NAMES, random.fork('storm'));
  const zones = new Map<string, SimulatedZone>();
  const wrongs: string[] = [];
  const decided = new Map<string, string>();
  const counts = { changes: 0, moves: 0, recoveries: 0 };
  const wrong = (what: string): void =>
    void wrongs.push(`${(storm.nowMs() / 1_000).toFixed(1)} s: ${what}`);

  const judge = (): void => {
    const homes = new Map<string, string>();
    for (const zone of zones.values()) {
      for (const namespace of zone.sureHomes()) {
        // Who was given up for lost and lives may be a home by the old line: only a person can know better.
        const place = `${namespace} ${lineOf(zone.known())}`;
        const other = homes.get(place);
        if (other !== undefined) wrong(`${namespace} is at home in ${other} and ${zone.name}`);
        homes.set(place, zone.name);
      }
    }
  };
  const judgeCharter = (charter: Charter): void => {
    counts.changes += 1;
    const place = `${charter.version} ${lineOf(charter)}`;
    const text = JSON.stringify(charter);
    if ((decided.get(place) ?? text) !== text)
      wrong(`version ${charter.version} was decided twice`);
    if (!decided.has(place)) {
      const terms = Object.values(charter.namespaces).map(({ term }) => term);
      counts.moves += terms.filter((term) => term === charter.version).length;
    }
    decided.set(place, text);
  };

  /** What a zone wants now. Chance is asked first, since a wish may be made again of a newer charter. */
  const wishOf = (zone: SimulatedZone, chance: SeededRandom): CharterEdit => {
    const namespace = chance.float() < 0.5 ? 'blog' : 'shop';
    const [isGiver, isVoteChange] = [chance.float() < gives, chance.float() < voters];
    const target = pick(chance, NAMES)!;
    const electorate = shuffled(chance, NAMES).slice(0, 3).toSorted();
    return (charter) => {
      const { home } = charter.namespaces[namespace]!;
      const movedTo = (next: string): Charter => ({
        ...charter,
        namespaces: { ...charter.namespaces, [namespace]: { home: next, term: 0 } },
      });
      if (home !== zone.name && zone.isSilent(home)) return ok(movedTo(zone.name));
      // The same again: a home that was not given away after all has to be confirmed.
      if (zone.hasGiven()) return ok(charter);
      if (home === zone.name && isGiver) return ok(movedTo(target));
      if (!isVoteChange) return NOTHING;
      return ok({ ...charter, voters: electorate });
    };
  };

  for (const name of NAMES) {
    const own = random.fork(name);
    const zone = createSimulatedZone({
      name,
      founding,
      storm,
      random: own,
      flaw,
      zones,
      changed: judge,
      decided: judgeCharter,
      deaf,
    });
    zones.set(name, zone);
    const often = (firstMs: number, nextMs: () => number, happens: () => void): void =>
      storm.after(firstMs, () => {
        if (!zone.isDead()) happens();
        often(nextMs(), nextMs, happens);
      });
    often(own.integer(8_000), () => 8_000 * (0.8 + own.float() * 0.4), zone.renew);
    often(own.integer(2_000), () => 2_000, zone.lookForSilence);
    const chance = own.fork('wishes');
    often(
      5_000 + own.integer(20_000),
      () => (3_000 + own.integer(20_000)) * pace,
      () => {
        const wish = wishOf(zone, chance);
        // Now and then it looks only for what others left half done.
        if (wish(zone.known()).ok || own.float() < 0.2) zone.change(wish);
      },
    );
  }

  /** Most voters are off, a person gives them up, and later they are back. */
  const disaster = (): void => {
    const survivor = zones.get(NAMES[random.integer(NAMES.length)]!)!;
    const lost = survivor.known().voters.filter((name) => name !== survivor.name);
    for (const name of lost) zones.get(name)!.die();
    storm.after(40_000 + random.integer(60_000), () => {
      survivor.recover();
      counts.recoveries += 1;
    });
    storm.after(100_000 + random.integer(200_000), () => {
      for (const name of lost) zones.get(name)!.live();
    });
  };
  if (random.float() < disasters) storm.after(random.integer(minutes * 45_000), disaster);

  storm.run(minutes * 60_000, () => wrongs.length > 0);
  return { seed, wrongs, ...counts };
}
