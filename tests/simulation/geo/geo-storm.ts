// A seeded series of faults and moves against a database on a geo-replicated volume.

import { primaryOf } from '../../../actors/objects/federation/primary-record.ts';
import { wait, type Random } from '../../../runtime/index.ts';
import { ZONES } from '../zones/three-zones.ts';
import { hasClaim, openStormShop, type GeoShop } from './geo-shop.ts';

interface Stage {
  readonly shop: GeoShop;
  readonly random: Random;
  readonly primary: string;
  readonly standby: string;
  readonly third: string;
  /** Lets between so many seconds pass. */
  readonly pass: (least: number, most: number) => Promise<void>;
}

const pick = <T>(random: Random, items: readonly T[]): T => items[random.integer(items.length)]!;

const memberOf = ({ zones }: GeoShop, zone: string) => zones.of(zone).members()[0]!;

/** A request that may be refused, or never get a response. */
const tryMove = (shop: GeoShop, to: string, failover = false): void => {
  if (shop.upZones().includes(to)) void shop.ask(to, 'create', { to, failover });
};

/** Up to an hour in either direction. */
const someOffsetMs = (random: Random): number => random.integer(7_200_000) - 3_600_000;

/** An administrator reads the standby's lag, and accepts that loss. */
async function failOverAsReported({ shop, standby }: Stage): Promise<void> {
  const { standbys } = await shop.moveStatus(standby);
  const { lagSeconds } = standbys.find(({ zone }) => zone === standby) ?? {};
  if (lagSeconds !== undefined) shop.checker.noteLag(standby, lagSeconds * 1_000);
  tryMove(shop, standby, true);
}

const EPISODES = {
  'power cut': async ({ shop, primary, pass }) => {
    shop.powerOff(primary);
    await pass(20, 50);
  },
  partition: async ({ shop, primary, pass }) => {
    shop.isolate(primary);
    await pass(25, 45);
  },
  freeze: async ({ shop, primary, pass }) => {
    shop.zones.of(primary).freeze(memberOf(shop, primary));
    await pass(20, 45);
  },
  /** The standby learns that the leases have expired, and cannot act on it before the primary has got new ones. */
  'late takeover': async ({ shop, primary, standby, pass }) => {
    const { zones } = shop;
    let isHeld = false;
    const { charter } = shop.peer(standby);
    const { change } = charter;
    const delayed: typeof change = async (edit) => {
      isHeld = true;
      await wait(memberOf(shop, standby).life!.host.clock, 25_000);
      return change(edit);
    };
    Object.assign(charter, { change: delayed });
    shop.isolate(primary);
    await zones.world.simulation.run({ until: () => isHeld, limitMs: 45_000 });
    Object.assign(charter, { change });
    zones.heal();
    await pass(18, 22);
    shop.isolate(primary);
    await pass(20, 45);
  },
  /** The old primary reaches only a zone that has voted for the takeover, and must get no lease there. */
  'partial return': async ({ shop, primary, standby, pass }) => {
    shop.isolate(primary);
    await pass(28, 36);
    shop.zones.heal();
    shop.zones.cut(primary, standby);
    await pass(5, 20);
  },
  'slow transfers': async ({ shop, primary, pass }) => {
    memberOf(shop, primary).machine.snapshots.faults.delayMs = 1_000;
    await pass(12, 30);
    shop.powerOff(primary);
    await pass(35, 45);
  },
  'broken transfers': async ({ shop, primary, pass }) => {
    memberOf(shop, primary).machine.snapshots.faults.brokenSends = 100;
    await pass(10, 45);
    shop.powerOff(primary);
    await pass(35, 45);
  },
  /** The primary zone agrees to automatic failover, and is cut off before it has given its writers deadlines. */
  'switch on': async ({ shop, primary, pass }) => {
    await shop.setPlacement({ singleWriters: 'stay' });
    await pass(32, 36);
    await shop.setPlacement({ singleWriters: 'move' });
    const { view } = shop.peer(primary).store;
    await shop.zones.until('the fence', () => primaryOf(view, 'shop')?.fence !== undefined, 30_000);
    shop.isolate(primary);
    await pass(35, 45);
  },
  'planned restart': async ({ shop, primary, pass }) => {
    const before = shop.checker.takeovers.size;
    await shop.settle(shop.zones.of(primary).stop(memberOf(shop, primary)));
    await pass(10, 60);
    if (shop.checker.takeovers.size > before)
      shop.checker.violations.push('restart: a planned restart has caused a takeover');
  },
  move: async ({ shop, random, standby, third, pass }) => {
    tryMove(shop, pick(random, [standby, third]));
    await pass(5, 10);
  },
  'interrupted move': async ({ shop, random, primary, standby, third, pass }) => {
    tryMove(shop, standby);
    await pass(0, 2);
    const zone = pick(random, [primary, standby, third]);
    pick(random, [shop.powerOff, shop.isolate, () => tryMove(shop, primary)])(zone);
    await pass(5, 45);
  },
  'forced failover': async ({ shop, random, primary, standby, pass }) => {
    pick(random, [shop.powerOff, shop.isolate])(primary);
    await pass(1, 15);
    tryMove(shop, standby, true);
    await pass(10, 40);
  },
  /** The clocks disagree, and the standby's is set again while it waits for the leases to expire. */
  'set clocks': async (stage) => {
    const { shop, random, primary, standby, pass } = stage;
    for (const zone of ZONES) shop.checker.setClock(zone, someOffsetMs(random));
    await pass(12, 25);
    pick(random, [shop.powerOff, shop.isolate])(primary);
    await pass(1, 15);
    shop.checker.setClock(standby, someOffsetMs(random));
    if (random.integer(2) === 0) await failOverAsReported(stage);
    await pass(1, 20);
    shop.checker.setClock(standby, someOffsetMs(random));
    await pass(25, 35);
  },
  /** The standby forgets when it pulled its snapshot, which the primary has dated by a clock that is ahead. */
  'restarted standby': async (stage) => {
    const { shop, random, primary, standby, pass } = stage;
    shop.checker.setClock(primary, 60_000 + random.integer(3_600_000));
    await pass(12, 25);
    if (random.integer(2) === 0) shop.checker.setClock(primary, 0);
    await pass(0, 15);
    shop.zones.of(standby).crash(memberOf(shop, standby), pick(random, ['process', 'power']));
    await pass(5, 15);
    shop.powerOff(primary);
    shop.powerOn(standby);
    await pass(15, 25);
    shop.checker.setClock(standby, pick(random, [0, someOffsetMs(random)]));
    await failOverAsReported(stage);
    await pass(35, 45);
  },
} satisfies Record<string, (stage: Stage) => Promise<void>>;

export type Episode = keyof typeof EPISODES;
export const ALL_EPISODES = Object.keys(EPISODES) as readonly Episode[];

export interface StormResult {
  readonly violations: readonly string[];
  readonly episodes: readonly Episode[];
  readonly takeovers: number;
}

/** After each episode all faults end, and the database must run and be protected again. */
export async function runGeoStorm(
  seed: number,
  count: number,
  among = ALL_EPISODES,
): Promise<StormResult> {
  const shop = await openStormShop(seed);
  const { zones, checker } = shop;
  const random = zones.world.simulation.random.fork('storm');
  const pass: Stage['pass'] = (least, most) =>
    zones.pass(least * 1_000 + random.integer((most - least) * 1_000));
  const isWell = (): boolean => {
    const { zone = '', move } = shop.writers() ?? {};
    return (
      shop.upZones().length === ZONES.length &&
      move === undefined &&
      checker.writingZone() === zone &&
      hasClaim(shop) &&
      ZONES.every((one) => shop.protection(one)?.reason === 'AutomaticFailover') &&
      checker.unkept().length === 0
    );
  };
  const episodes: Episode[] = [];
  while (episodes.length < count && checker.violations.length === 0) {
    const { zone: primary, standby = '' } = shop.writers()!;
    const third = ZONES.find((zone) => zone !== primary && zone !== standby)!;
    episodes.push(pick(random, among));
    await pass(1, 10);
    await EPISODES[episodes.at(-1)!]({ shop, random, primary, standby, third, pass });
    zones.heal();
    for (const zone of ZONES) {
      const member = memberOf(shop, zone);
      Object.assign(member.machine.snapshots.faults, { brokenSends: 0, delayMs: 10 });
      zones.of(zone).resume(member);
      shop.powerOn(zone);
      checker.setClock(zone, 0);
    }
    await zones.pass(15_000);
    await shop.until('all is well', isWell, 180_000).catch(() => {
      checker.violations.push(
        `recovery: ${checker.unkept().length} writes are not kept, ${checker.writingZone()} writes, ${JSON.stringify(shop.writers())}`,
      );
    });
  }
  const failures = ZONES.flatMap((zone) =>
    zones.of(zone).failures.map(({ error }) => `crash: ${error.stack}`),
  );
  return {
    violations: [...checker.violations, ...failures],
    episodes,
    takeovers: checker.takeovers.size,
  };
}
