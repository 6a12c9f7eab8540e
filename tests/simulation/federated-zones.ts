// Several zones of whole peers in one simulation, federated by a charter as if they had joined each other.

import { ok } from 'node:assert/strict';
import { charterKey, ownZoneKey, type Charter } from '../../actors/objects/federation/charter.ts';
import { formatBehalf } from '../../actors/objects/store/write-origin.ts';
import { createCluster, type Cluster, type ClusterOptions, type World } from './cluster.ts';
import { createSimulatedNetwork } from './simulated-network.ts';
import { createSimulation } from '../runtime/simulator/simulation.ts';

export interface TiedZones {
  readonly world: Omit<World, 'network'>;
  readonly zones: ReadonlyMap<string, Cluster>;
  readonly of: (zone: string) => Cluster;
  /** Waits for the condition and returns the virtual ms that it took. Fails on timeout. */
  readonly until: (what: string, holds: () => boolean, limitMs: number) => Promise<number>;
  readonly pass: (ms: number) => Promise<void>;
  /** No link between these two any more, in either direction. */
  readonly cut: (one: string, other: string) => void;
  readonly heal: () => void;
}

/** A link between two clouds. */
const WAN = { latencyMinMs: 20, latencyMaxMs: 40 };

type ZoneOptions = Pick<
  ClusterOptions,
  'notifyReceiver' | 'geoVolumes' | 'timeouts' | 'extendPorts'
>;

/** Creates the machines of zones, given their names and machine counts. No peer runs yet. */
export function createZones(
  seed: number,
  sizes: Readonly<Record<string, number>>,
  options: ZoneOptions,
): TiedZones {
  const simulation = createSimulation(seed);
  const guests = createSimulatedNetwork(simulation);
  guests.setPath(WAN);
  const world = { simulation, guests };
  const zones = new Map(
    Object.entries(sizes).map(([zone, size]) => {
      // Each zone needs its own network: its mesh admits no outsiders, and hints reach every peer in a network.
      const own = { ...world, network: createSimulatedNetwork(simulation) };
      return [zone, createCluster({ ...options, seed, size, zone, world: own })];
    }),
  );
  const of = (zone: string): Cluster => zones.get(zone)!;
  const until: TiedZones['until'] = async (what, holds, limitMs) => {
    const fromMs = simulation.nowMs();
    ok(await simulation.run({ until: holds, limitMs }), `not within ${limitMs} ms: ${what}`);
    return simulation.nowMs() - fromMs;
  };
  return {
    world,
    zones,
    of,
    until,
    pass: async (ms) => void (await simulation.run({ untilMs: simulation.nowMs() + ms })),
    cut: (one, other) => {
      for (const { name: from } of of(one).members()) {
        for (const { name: to } of of(other).members()) guests.setLink({ isCut: true }, from, to);
      }
    },
    heal: () => {
      guests.heal();
    },
  };
}

/** Starts zones, given their names and peer counts. Resolves when all can reach each other. */
export async function raiseZones(
  seed: number,
  sizes: Readonly<Record<string, number>>,
  options: ZoneOptions = {},
): Promise<TiedZones> {
  const created = createZones(seed, sizes, options);
  const { zones, until } = created;
  const stores = () => [...zones.values()].map((zone) => zone.up()[0]!.life.peer);

  for (const cluster of zones.values()) cluster.members().forEach(cluster.start);
  const isUp = (cluster: Cluster): boolean =>
    cluster.up().length === cluster.members().length &&
    cluster
      .up()
      .every(({ life }) => life.peer.objects.view.list('Node').length === cluster.members().length);
  await until('all peers are up', () => [...zones.values()].every(isUp), 60_000);

  const charter = charterFor(zones);
  let written = 0;
  for (const [name, cluster] of zones) {
    const put = (key: string, value: string) => ({ type: 'put' as const, key, value });
    // The leader may write anything. This write stands in for the join procedure.
    const leader = () =>
      cluster.up().find(({ life }) => life.peer.store.status().role === 'leader')?.life.peer;
    const success = [put(charterKey, JSON.stringify(charter)), put(ownZoneKey, name)];
    const transaction = { compare: [], success };
    void leader()!
      .store.transact(transaction, { onBehalfOf: formatBehalf({ type: 'leader' }) })
      .then((done) => {
        ok(done.ok, done.ok ? '' : done.error.message);
        written += 1;
      });
  }
  await until('all have the charter', () => written === zones.size, 10_000);
  const allReceived = (): boolean =>
    stores().every(({ federation }) => {
      const seen = federation.zones();
      return seen.length === zones.size - 1 && seen.every(({ isReachable }) => isReachable);
    });
  await until('all zones hear each other', allReceived, 20_000);
  return created;
}

/** The first zone votes. */
function charterFor(zones: ReadonlyMap<string, Cluster>): Charter {
  const entries = [...zones].map(([name, cluster]) => [
    name,
    {
      cluster: name,
      membershipKey: '',
      apiAuthority: '',
      addresses: cluster.members().map((member) => `${member.name}.test:7460`),
    },
  ]);
  return {
    epoch: 1,
    version: 1,
    voters: [[...zones.keys()][0]!],
    zones: Object.fromEntries(entries) as Charter['zones'],
    namespaces: {},
  };
}
