// A database on a geo-replicated volume while all adapters misbehave: it is moved, or its zone loses power.

import { pick } from '../../../runtime/index.ts';
import { watchLines } from '../checkers.ts';
import { ZONES } from '../zones/three-zones.ts';
import { hasClaim, openStormShop, type WorkloadShape } from './geo-shop.ts';

const FAULT_CHANCE = 0.05;
/** Several calls that were never answered may have to time out, one after the other. */
const RECOVERY_TIMEOUT_MS = 600_000;

/** Resolves with the violations. Once the faults stop, the database must run and be protected again. */
export async function runAdapterStorm(
  seed: number,
  shape?: WorkloadShape,
): Promise<readonly string[]> {
  const shop = await openStormShop(seed, shape);
  const { zones, checker } = shop;
  const { violations } = checker;
  const random = zones.world.simulation.random.fork('storm');
  for (const zone of ZONES) {
    watchLines(zones.of(zone), (what) => violations.push(what));
    zones.of(zone).adapters.setChance(FAULT_CHANCE);
  }
  await zones.pass(random.integer(20_000));
  const { zone: primary, standby = primary } = shop.writers()!;
  const move = (): void => void shop.ask(standby, 'create', { to: standby });
  pick(random, [move, () => shop.powerOff(primary)])!();
  await zones.pass(50_000);
  for (const zone of ZONES) {
    zones.of(zone).adapters.setChance(0);
    shop.powerOn(zone);
  }
  const isWell = (): boolean =>
    shop.upZones().length === ZONES.length &&
    shop.writers()?.move === undefined &&
    checker.writingZone() === shop.writers()?.zone &&
    hasClaim(shop) &&
    ZONES.every((zone) => shop.protection(zone)?.reason === 'AutomaticFailover') &&
    checker.unkept().length === 0;
  await zones.pass(15_000);
  await shop.until('all is well', isWell, RECOVERY_TIMEOUT_MS).catch(() => {
    const protection = JSON.stringify(shop.protection());
    violations.push(
      `recovery: ${checker.writingZone()} writes, ${checker.unkept().length} writes are not kept, ${protection}`,
    );
  });
  return violations;
}
