// 100 moves and power cuts under a writing PostgreSQL, each followed by pg_amcheck and a comparison with the confirmed
// orders. SKEIN_ROUNDS sets another number.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import {
  followFailoverTutorial,
  LOSS_LIMIT_MS,
  OUTAGE_LIMIT_MS,
  rescuePod,
} from './failover-tutorial.ts';
import { checkLoss, longestPauseMs, missingOrders, moveStatus } from './order-checks.ts';
import type { Customer, Order } from './order-checks.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import type { Site } from './site.ts';
import { checkSpeedTarget } from '../speed-target.ts';

const PAUSE_LIMIT_MS = 15_000;
const ROUNDS = Number(process.env['SKEIN_ROUNDS'] ?? 100);
const ROUNDS_PER_POWER_CUT = 5;
const ROUND_TIMEOUT_MS = 180_000;

interface Rounds {
  readonly site: Site;
  readonly customer: Customer;
  /** The ids of the orders that power cuts have cost. */
  readonly lost: Set<string>;
  readonly figures: Record<'pauseMs' | 'outageMs' | 'lostMs' | 'reportedMs', number[]>;
}

const expectedOrders = ({ customer, lost }: Rounds): readonly Order[] =>
  customer.orders().filter(({ id }) => !lost.has(id));

/** Waits until the zone sees a standby with recent snapshots. */
const protectedStatus = async (site: Site, zone: string) =>
  (await eventually(
    () => moveStatus(site, zone),
    (status) => status?.protection?.status === 'True' && status.standbys[0]?.problem === undefined,
  ))!;

async function move(rounds: Rounds, from: string, to: string): Promise<void> {
  const { site, customer, figures } = rounds;
  const startMs = Date.now();
  assert.match(await site.machine(from).run(`skein move shop --to ${to}`), /Nothing was lost/);
  await customer.orderAfter(Date.now());
  figures.pauseMs.push(longestPauseMs(customer.orders(), startMs));
  assert.deepEqual(await missingOrders(site, to, 'db-0', expectedOrders(rounds)), []);
}

async function cutPower(rounds: Rounds, primary: string, standby: string): Promise<void> {
  const { site, customer, figures } = rounds;
  const machine = site.machine(primary);
  const offMs = Date.now();
  await machine.powerOff();
  figures.outageMs.push((await customer.orderAfter(Date.now())).confirmedMs - offMs);
  const loss = await checkLoss(site, standby, expectedOrders(rounds), offMs);
  figures.lostMs.push(loss.lostMs);
  figures.reportedMs.push(loss.reportedMs);
  loss.orders.forEach(({ id }) => rounds.lost.add(id));

  await machine.boot();
  const { unreplicated } = (await eventually(
    () => moveStatus(site, primary),
    (status) => status?.unreplicated.some(({ zone }) => zone === primary) === true,
  ))!;
  const { claim } = unreplicated.find(({ zone }) => zone === primary)!;
  await machine.run(`echo '${rescuePod(claim)}' | skein apply -n shop -f -`);
  assert.deepEqual(await missingOrders(site, primary, 'rescue', loss.orders), []);
  await machine.run(`skein delete -n shop pod/rescue pvc/${claim}`);
}

const range = (values: readonly number[]): string => {
  const sorted = values.toSorted((a, b) => a - b);
  return `${sorted.length} times: least ${sorted[0]}, median ${sorted[sorted.length >> 1]}, most ${sorted.at(-1)}`;
};

describe('a database that is moved and loses power again and again', function () {
  const site = useSite(this, ZONES);

  it('is intact each time, and has each confirmed order or keeps it as unreplicated data', async function () {
    this.timeout((ROUNDS + 5) * ROUND_TIMEOUT_MS);
    const { customer, loss } = await followFailoverTutorial(site());
    const figures: Rounds['figures'] = { pauseMs: [], outageMs: [], lostMs: [], reportedMs: [] };
    const rounds = {
      site: site(),
      customer,
      lost: new Set(loss.orders.map(({ id }) => id)),
      figures,
    };
    let primary = 'paris';
    for (let round = 1; round <= ROUNDS; round++) {
      const standby = (await protectedStatus(site(), primary)).standbys[0]!.zone;
      const isCut = round % ROUNDS_PER_POWER_CUT === 0;
      // Some moves go to the third zone, which needs a whole snapshot.
      const next =
        round % 7 === 0 && !isCut
          ? ZONES.find((zone) => zone !== primary && zone !== standby)!
          : standby;
      await (isCut ? cutPower : move)(rounds, primary, next);
      const last = Object.entries(figures).map(([name, values]) => `${name} ${values.at(-1)}`);
      process.stdout.write(
        `      ${round}: ${isCut ? 'power cut' : 'move'}, ${primary} to ${next}; ${last.join(', ')}\n`,
      );
      primary = next;
    }
    for (const [name, values] of Object.entries(figures))
      process.stdout.write(`      ${name}, ${range(values)}\n`);
    process.stdout.write(`      ${customer.orders().length} orders\n`);
    checkSpeedTarget('the longest pause', Math.max(...figures.pauseMs), PAUSE_LIMIT_MS);
    checkSpeedTarget('the longest outage', Math.max(...figures.outageMs), OUTAGE_LIMIT_MS);
    checkSpeedTarget('the largest loss', Math.max(...figures.lostMs), LOSS_LIMIT_MS);
  });
});
