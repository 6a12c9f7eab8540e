// Cross-zone faults: links that fail singly, together, in one direction or for a long time, and zones that lose power.

import { pick, type Random } from '../../../runtime/index.ts';
import type { TiedZones } from '../federated-zones.ts';

const zoneFaults = ['link', 'one-way', 'island', 'blackout', 'crash'] as const;

const PAUSE_MS = [5_000, 40_000] as const;
const SHORT_MS = [2_000, 30_000] as const;
/** Long enough for failover, and for namespaces to get a new home zone. */
const LONG_MS = [60_000, 180_000] as const;

export interface ZoneStorm {
  /** Everything works again. */
  readonly end: () => void;
  readonly counts: () => Readonly<Record<string, number>>;
}

export function startZoneStorm(zones: TiedZones, random: Random): ZoneStorm {
  const { simulation, guests } = zones.world;
  const names = [...zones.zones.keys()];
  const counts: Record<string, number> = {};
  let isOver = false;

  const between = ([least, most]: readonly [number, number]): number =>
    least + random.float() * (most - least);

  const oneWay = (from: string, to: string, isCut: boolean): void => {
    for (const one of zones.of(from).members()) {
      for (const other of zones.of(to).members()) {
        guests?.setPath({ isCut }, one.name, other.name);
      }
    }
  };
  const both = (one: string, other: string, isCut: boolean): void => {
    oneWay(one, other, isCut);
    oneWay(other, one, isCut);
  };

  const strike = (): void => {
    if (isOver) return;
    const fault = pick(random, zoneFaults)!;
    counts[fault] = (counts[fault] ?? 0) + 1;
    const zone = pick(random, names)!;
    const other = pick(
      random,
      names.filter((name) => name !== zone),
    )!;
    const lastsMs = between(random.float() < 0.5 ? SHORT_MS : LONG_MS);
    const later = (act: () => void): void =>
      void simulation.schedule(lastsMs, () => !isOver && act());
    const cluster = zones.of(zone);
    switch (fault) {
      case 'link':
        both(zone, other, true);
        later(() => both(zone, other, false));
        break;
      case 'one-way':
        oneWay(zone, other, true);
        later(() => oneWay(zone, other, false));
        break;
      case 'island':
        for (const name of names) if (name !== zone) both(zone, name, true);
        later(() => names.forEach((name) => name !== zone && both(zone, name, false)));
        break;
      case 'blackout':
        for (const member of cluster.members()) cluster.crash(member, 'power');
        later(() => cluster.members().forEach(cluster.start));
        break;
      case 'crash': {
        const member = pick(random, cluster.members())!;
        cluster.crash(member);
        simulation.schedule(between([500, 5_000]), () => cluster.start(member));
        break;
      }
    }
    simulation.schedule(between(PAUSE_MS), strike);
  };
  simulation.schedule(between(PAUSE_MS), strike);

  return {
    end: () => {
      isOver = true;
      zones.heal();
      for (const cluster of zones.zones.values()) cluster.members().forEach(cluster.start);
    },
    counts: () => counts,
  };
}
