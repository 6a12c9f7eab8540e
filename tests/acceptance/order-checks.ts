// A customer of examples/orders.yaml who knows only its name, and the comparison of their orders with the database.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createService } from '../containerd/service-process.ts';
import { eventually } from '../until.ts';
import { USE_LAPTOP_RESOLVER, type Site } from './site.ts';
import type { Move } from '../../actors/index.ts';

/** Each curl is a new process, so it resolves the name again. */
const ORDER_BY_NAME = 'curl -fs -m 3 -X POST https://orders.apps.example.org/cgi-bin/order';

const customerScript = (placeOrder: string): string => `${USE_LAPTOP_RESOLVER}; echo ready >&2
while sleep 0.1; do
  sent=$(date +%s%3N)
  if order=$(${placeOrder}); then
    echo "$sent $(date +%s%3N) $order" >> orders.log
  fi
done`;

export interface Order {
  readonly id: string;
  readonly sentMs: number;
  readonly confirmedMs: number;
}

export interface Customer {
  /** The confirmed orders, oldest first. */
  readonly orders: () => readonly Order[];
  /** Waits for an order that is sent after this time, and succeeds. */
  readonly orderAfter: (sinceMs: number) => Promise<Order>;
}

/** `placeOrder` is a command that prints `order ID`. */
export async function startCustomer(site: Site, placeOrder = ORDER_BY_NAME): Promise<Customer> {
  const { laptopHome: home, laptopNetwork } = site;
  const log = join(home, 'orders.log');
  writeFileSync(log, '');
  const shell = [
    'env',
    `--chdir=${home}`,
    `HOME=${home}`,
    'setpriv',
    '--pdeathsig',
    'KILL',
    'sh',
    '-c',
    customerScript(placeOrder),
  ];
  const command = [...laptopNetwork, 'unshare', '--mount', ...shell];
  await site.startService(
    createService({ command, readyLine: 'ready', logFile: join(home, 'customer.log') }),
  );
  const orders = (): readonly Order[] =>
    [...readFileSync(log, 'utf8').matchAll(/^(\d+) (\d+) order (\S{36})$/gm)].map(
      ([, sent, confirmed, id]) => ({
        id: id!,
        sentMs: Number(sent),
        confirmedMs: Number(confirmed),
      }),
    );
  const orderAfter = async (sinceMs: number): Promise<Order> =>
    (await eventually(
      () => Promise.resolve(orders().find(({ sentMs }) => sentMs > sinceMs)),
      (order) => order !== undefined,
    ))!;
  await orderAfter(0);
  return { orders, orderAfter };
}

/** Checks the database in a pod with pg_amcheck, and returns the orders that it lacks. */
export async function missingOrders(
  site: Site,
  zone: string,
  pod: string,
  orders: readonly Order[],
): Promise<readonly Order[]> {
  const exec = `skein exec -n shop ${pod} --`;
  const machine = site.machine(zone);
  await eventually(
    () => machine.tryRun(`${exec} pg_isready`),
    ({ code }) => code === 0,
  );
  await machine.run(`${exec} pg_amcheck --install-missing --heapallindexed postgres`);
  const stored = new Set(
    (await machine.run(`${exec} psql -Atc 'select id from orders'`)).split('\n'),
  );
  return orders.filter(({ id }) => !stored.has(id));
}

export const moveStatus = async (site: Site, zone: string): Promise<Move['status'] | undefined> => {
  const { code, output } = await site.machine(zone).tryRun('skein move shop -o json');
  return code === 0 ? (JSON.parse(output) as Move).status : undefined;
};

export interface Loss {
  readonly orders: readonly Order[];
  /** From the first lost order to the power cut. */
  readonly lostMs: number;
  readonly reportedMs: number;
}

/** Compares the new primary's database with orders from before a power cut, and with the reported loss. */
export async function checkLoss(
  site: Site,
  zone: string,
  orders: readonly Order[],
  offMs: number,
): Promise<Loss> {
  const lost = await missingOrders(site, zone, 'db-0', orders);
  const { lostSince = '', fencedAt = '', type } = (await moveStatus(site, zone))?.takeover ?? {};
  const [sinceMs, untilMs] = [Date.parse(lostSince), Date.parse(fencedAt)];
  assert.equal(type, 'automatic');
  assert.deepEqual(
    lost.filter(({ sentMs, confirmedMs }) => confirmedMs < sinceMs || sentMs > untilMs),
    [],
  );
  assert.ok(
    offMs <= untilMs && untilMs - sinceMs <= 60_000,
    `reported ${lostSince} to ${fencedAt}`,
  );
  return {
    orders: lost,
    lostMs: offMs - (lost[0]?.sentMs ?? offMs),
    reportedMs: untilMs - sinceMs,
  };
}

/** The longest time between two confirmations, from the last one before this time. */
export function longestPauseMs(orders: readonly Order[], sinceMs: number): number {
  const recent = orders.slice(
    Math.max(
      0,
      orders.findLastIndex(({ confirmedMs }) => confirmedMs < sinceMs),
    ),
  );
  return Math.max(
    ...recent.slice(1).map(({ confirmedMs }, at) => confirmedMs - recent[at]!.confirmedMs),
  );
}
