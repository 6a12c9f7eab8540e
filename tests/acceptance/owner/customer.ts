// A customer who keeps ordering from the owner's shop, and compares the confirmed orders with each new database.

import type { Move } from '../../../actors/index.ts';
import { NAMESPACE } from '../../simulation/owner/applications.ts';
import type { ProjectSite } from '../../simulation/owner/project/site.ts';
import type { ScriptWorld } from '../../simulation/owner/script-world.ts';
import type { Site } from '../site.ts';
import type { InstalledMachine } from './installed-machine.ts';
import { CONFIRMATION, WEB_PORT } from './shop-programs.ts';

const ORDER_INTERVAL_SECONDS = 0.5;
const FINAL_CHECK_TIMEOUT_SECONDS = 60;

export interface Customer extends Pick<ProjectSite, 'database' | 'services'> {
  /** Compares the orders once more, and runs `pg_amcheck`. */
  readonly checkDatabase: () => Promise<void>;
}

/** Whether the last failover has reported the loss of the writes between these times. */
async function lossReportOf(
  machine: InstalledMachine,
): Promise<(fromMs: number, toMs: number) => boolean> {
  const { code, output } = await machine.tryRun(`skein move ${NAMESPACE} -o json 2>/dev/null`);
  const { lostSince = '', fencedAt = '' } =
    code === 0 ? ((JSON.parse(output) as Move).status.takeover ?? {}) : {};
  return (fromMs, toMs) => toMs >= Date.parse(lostSince) && fromMs <= Date.parse(fencedAt);
}

export function startCustomer(
  world: ScriptWorld,
  site: Site,
  machines: readonly InstalledMachine[],
): Customer {
  /** An order's id is the time at which it was sent. The value is the time of its confirmation. */
  let orders = new Map<number, number>();
  let orderCount = 0;
  let isRecording = true;
  let isServing = false;
  let lastMachine: InstalledMachine | undefined;
  /** The database process whose orders have been compared. */
  let comparedPid: number | undefined;

  const machinesOf = (service: string): readonly InstalledMachine[] =>
    machines.filter(({ pidsOf }) => pidsOf(service === 'db' ? 'db' : 'web').length > 0);
  const databasePids = (): readonly number[] => machines.flatMap(({ pidsOf }) => pidsOf('db'));
  /** The response of the first machine with `web` that gives one. */
  const request = async (path: string, flags = ''): Promise<string | undefined> => {
    const attempts = machinesOf('web').map(
      ({ address }) =>
        `curl -fs --connect-timeout 1 -m 5 ${flags} 'http://${address}:${WEB_PORT}/${path}'`,
    );
    const { code, output } = await site.onLaptop([...attempts, 'false'].join(' || '));
    return code === 0 ? output : undefined;
  };
  const query = async (path: string): Promise<readonly string[] | undefined> => {
    const lines = (await request(`cgi-bin/${path}`))?.trim().split('\n');
    return lines?.at(-1) === CONFIRMATION ? lines : undefined;
  };

  async function compareOrders(): Promise<void> {
    const [[machine], [pid]] = [machinesOf('db'), databasePids()];
    if (machine === undefined || pid === comparedPid) return;
    const expected = [...orders];
    const stored = new Set((await query('orders'))?.map(Number));
    if (stored.size === 0 || databasePids()[0] !== pid) return;
    comparedPid = pid;
    const lost = expected.filter(([id]) => orders.has(id) && !stored.has(id));
    world.note(`the database runs on ${machine.name} with ${stored.size - 1} orders`);
    if (lost.length === 0) return;
    const isReported = await lossReportOf(machine);
    const { length } = lost.filter(([id, confirmedMs]) => !isReported(id, confirmedMs));
    if (length > 0) world.fail('stale', `the database on ${machine.name} lacks ${length} orders`);
    for (const [id] of lost) orders.delete(id);
  }

  world.every(ORDER_INTERVAL_SECONDS, async () => {
    const id = Date.now();
    if (machinesOf('db').length === 0 || (await query(`order?${id}`)) === undefined) return;
    if (isRecording) orders.set(id, Date.now());
    orderCount++;
  });
  // One request may fail while a replica stops.
  world.every(1, async () => {
    isServing = (await request('', '--retry 1 --retry-all-errors')) !== undefined;
  });
  world.every(1, compareOrders);
  world.every(0.5, () => {
    lastMachine = machinesOf('db')[0] ?? lastMachine;
    if (databasePids().length > 1) world.fail('overlap', 'the database runs twice');
  });

  return {
    database: {
      machine: () => machinesOf('db')[0]?.name,
      lastMachine: () => machinesOf('db')[0] ?? lastMachine,
      writesWithin: (seconds) => {
        const before = orderCount;
        return world.waitFor(() => orderCount > before, seconds);
      },
      writes: () => [...orders.keys()],
      keepOnly: (ids) => (orders = new Map(ids.map((id) => [id, orders.get(id) ?? id]))),
      recordWrites: (isOn) => (isRecording = isOn),
      has: async (id) => (await query('orders'))?.includes(String(id)) === true,
    },
    services: {
      machinesOf,
      servingMachines: () => (isServing ? machinesOf('web') : []),
      onStop: () => undefined,
    },
    checkDatabase: async () => {
      comparedPid = undefined;
      if (!(await world.waitFor(() => comparedPid !== undefined, FINAL_CHECK_TIMEOUT_SECONDS)))
        return world.fail('down', 'the orders cannot be read in the end');
      const { code, output } = await lastMachine!.tryRun(
        `skein exec -n ${NAMESPACE} deployment/db -- pg_amcheck --install-missing --heapallindexed postgres`,
      );
      if (code !== 0) world.fail('corrupt', `pg_amcheck: ${output.trim()}`);
      world.note(`the database has ${orders.size} confirmed orders`);
    },
  };
}
