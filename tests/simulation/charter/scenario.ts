// One seeded run of the charter protocol: five zones under faults, checked at each step.
//
//   checks   one charter per version; never two zones at once that are certain to be the home zone of one namespace

import type { Charter } from '../../../actors/objects/federation/charter.ts';
import type { CharterEdit } from '../../../actors/zone/federation/charter/next-charter.ts';
import {
  createSeededRandom,
  failed,
  ok,
  pick,
  shuffled,
  SkeinError,
  type SeededRandom,
} from '../../../runtime/index.ts';
import type { Flaw } from './planted-bugs.ts';
import { createStorm } from './storm.ts';
import { createSimulatedZone, type SimulatedZone } from './zone.ts';

const NAMES = ['aws', 'office', 'oslo', 'paris', 'rome'];

/** How often each event happens. All values except `pace` are fractions of 1. */
export interface StormPlan {
  readonly minutes: number;
  /** Requests that change the voters or hand over a namespace. */
  readonly voters: number;
  readonly gives: number;
  /** The time between requests, as a fraction of the default. */
  readonly pace: number;
  /** Decisions of which a zone is not notified. */
  readonly deaf: number;
  /** Runs in which most voting zones are down for minutes, and a survivor is recovered alone. */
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
  /** Changes of home zone. */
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

/** Identifies a lineage of charters: those with the same history of recoveries. */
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
        // A zone that was declared lost but still runs may be a home zone in the old lineage. Only an operator can
        // resolve that.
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

  /**
   * The change that a zone requests now. Random values are drawn first, because the request may be retried on a newer
   * charter.
   */
  const requestOf = (zone: SimulatedZone, chance: SeededRandom): CharterEdit => {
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
      // Proposes the same charter again: a handover that did not happen after all needs the home zone to be confirmed.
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
        const desired = requestOf(zone, chance);
        // Occasionally the zone proposes only to complete changes that other zones left unfinished.
        if (desired(zone.known()).ok || own.float() < 0.2) zone.change(desired);
      },
    );
  }

  /** Most voters go down, an operator declares them lost, and later they return. */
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
