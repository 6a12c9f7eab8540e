// Whole zones in virtual time, federated in memory. Each has one peer with a charter client and the charter duty.

import { charterOf } from '../../../../../actors/objects/federation/charter.ts';
import type { Charter, CharterClient } from '../../../../../actors/objects/federation/charter.ts';
import {
  cursorsPrefix,
  syncedNamespacesPrefix,
} from '../../../../../actors/objects/federation/mirror-cursors.ts';
import { createCharterClient } from '../../../../../actors/zone/federation/charter/charter-client.ts';
import { charterDuty } from '../../../../../actors/zone/federation/charter/charter-duty.ts';
import { ok, type Result } from '../../../../../runtime/index.ts';
import { createTiedZones, type TiedZones } from '../../../../mesh/federation/memory-federation.ts';
import { createZone, type Zone } from '../../duties/zone.ts';
import { entryOf } from './charter-clients.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

export interface ZoneInTime {
  readonly zone: Zone;
  readonly desk: CharterClient;
  readonly charter: () => Charter | undefined;
}

export interface ZonesInTime {
  readonly ties: TiedZones;
  readonly of: (name: string) => ZoneInTime;
  readonly run: (ms: number) => Promise<void>;
  readonly until: (what: string, holds: () => boolean, limitMs?: number) => Promise<void>;
  /** `zone` has all of that namespace from its home, up to that revision. */
  readonly follow: (zone: string, home: string, namespace: string, revision: number) => void;
  /** The value of a promise that needs virtual time to pass. */
  readonly settled: <T>(work: Promise<Result<T>>) => Promise<Result<T>>;
}

export function createZonesInTime(seed: number, names: readonly string[]): ZonesInTime {
  const simulation = createSimulation(seed);
  const ties = createTiedZones(names);
  const zones = new Map<string, ZoneInTime>();
  for (const name of names) {
    const zone = createZone(seed, [`${name}-1`], simulation);
    const [peer] = zone.peers;
    const { store, simulated, sit } = peer!;
    const { clock, random } = simulated;
    const own = ties.of(name);
    const entry = () => ok(entryOf(name));
    const desk = createCharterClient({ store, federation: own, clock, random, name, entry });
    sit([charterDuty({ store, federation: own, charter: desk })]);
    zones.set(name, { zone, desk, charter: () => charterOf(zone.memory.view) });
  }
  const of = (name: string): ZoneInTime => zones.get(name)!;
  const first = of(names[0]!).zone;
  /** Also of the others it is told when a write was refused or an actor failed. */
  const checked = async (work: Promise<void>): Promise<void> => {
    await work;
    for (const { zone } of zones.values()) await zone.run(0);
  };
  const run = (ms: number): Promise<void> => checked(first.run(ms));
  const until: ZonesInTime['until'] = (...goal) => checked(first.until(...goal));
  return {
    ties,
    of,
    run,
    until,
    follow: (zone, home, namespace, revision) => {
      const put = (key: string, value: object) =>
        ({ type: 'put', key: `${key}${home}`, value: JSON.stringify(value) }) as const;
      const place = put(cursorsPrefix, { epoch: 1, revision });
      const { term = 1 } = of(home).charter()?.namespaces[namespace] ?? {};
      const covered = put(syncedNamespacesPrefix, { [namespace]: [term, 1] });
      of(zone).zone.memory.apply({ compare: [], success: [place, covered] });
    },
    settled: async (work) => {
      let outcome: Awaited<typeof work> | undefined;
      void work.then((value) => {
        outcome = value;
      });
      await until('it is settled', () => outcome !== undefined, 120_000);
      return outcome!;
    },
  };
}

/** Zones that have just joined the first one, which is still the only voter. */
export async function createJoinedZones(
  seed: number,
  names: readonly string[],
): Promise<ZonesInTime> {
  const zones = createZonesInTime(seed, names);
  for (const name of names.slice(1)) {
    const joined = await zones.settled(
      zones
        .of(names[0]!)
        .desk.change((now) => ok({ ...now, zones: { ...now.zones, [name]: entryOf(name) } })),
    );
    if (!joined.ok) throw joined.error;
    const adopted = await zones.settled(zones.of(name).desk.adopt(joined.value, name));
    if (!adopted.ok) throw adopted.error;
  }
  return zones;
}

/** Paris, office and rome, which all vote. */
export async function createTiedTrio(seed: number): Promise<ZonesInTime> {
  const names = ['paris', 'office', 'rome'];
  const zones = await createJoinedZones(seed, names);
  const isSettled = (name: string): boolean => {
    const { voters = [], votersBefore } = zones.of(name).charter() ?? {};
    return voters.length === 3 && votersBefore === undefined;
  };
  await zones.until('all three vote', () => names.every(isSettled), 120_000);
  return zones;
}
