// Planned work fails no request: an application with SQLite and one with a connection pool take orders all the while.
//
// Each operation runs SKEIN_ROUNDS times, by default 5, and a move between zones four times as often.

import assert from 'node:assert/strict';
import type { PodList } from 'kubernetes-types/core/v1.d.ts';
import { eventually } from '../until.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { hostOf, projectFiles } from './planned-work/order-app.ts';
import { startOrders, type OrderClient, type SentOrder } from './planned-work/order-client.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';

const ROUNDS = Number(process.env['SKEIN_ROUNDS'] ?? 5);
/** The first two machines are the zone `paris`. */
const MACHINES = ['paris', 'paris2', 'london', 'office'];
const ZONES = ['london', 'office', 'paris'];
/** The service that has each project's volume. */
const WRITERS = { notes: 'web', shop: 'db' } as const;
type Project = keyof typeof WRITERS;
const PROJECTS = Object.keys(WRITERS) as readonly Project[];
const PASSPHRASE = '--passphrase-file ../passphrase';

const DELETE_OLD_VOLUMES = PROJECTS.map(
  (project) =>
    `skein get pvc -n ${project} -o name | grep -e -old- | xargs -r skein delete -n ${project}`,
).join('\n');

function filesOf(
  project: Project,
  version: number,
  restart = true,
): Readonly<Record<string, string>> {
  const volumes = { data: { 'x-skein': { size: '300Mi' } } };
  if (project === 'notes') {
    const environment = { FILE: '/data/orders.db', VERSION: version };
    return projectFiles(project, { environment, volumes: ['data:/data'] }, { volumes });
  }
  const db = {
    image: 'postgres:15',
    environment: { POSTGRES_PASSWORD: 'secret', VERSION: version },
    volumes: ['data:/var/lib/postgresql/data'],
    healthcheck: { test: 'pg_isready -h 127.0.0.1', start_period: '1m' },
  };
  const web = {
    environment: { DATABASE_URL: 'postgres://postgres:secret@db/postgres' },
    depends_on: { db: { condition: 'service_healthy', restart } },
  };
  return projectFiles(project, web, { services: { db }, volumes });
}

const timeOf = (ms: number): string => new Date(ms).toISOString().slice(11, -1);

/** One line for each machine and kind of failure. */
const describeFailures = (failed: readonly SentOrder[]): string =>
  [
    ...Map.groupBy(
      failed,
      ({ address, status, text }) => `${address} ${status} ${JSON.stringify(text.slice(0, 60))}`,
    ),
  ]
    .map(
      ([kind, orders]) =>
        `\n${orders.length} at ${kind}, from ${timeOf(orders[0]!.sentMs)} to ${timeOf(orders.at(-1)!.endMs)}`,
    )
    .join('');

describe('planned work on installed machines', function () {
  const site = useSite(this, MACHINES);
  const clients = new Map<Project, OrderClient>();
  const confirmed = { notes: new Set<number>(), shop: new Set<number>() };
  after(() => Promise.all([...clients.values()].map((client) => client.stop())));

  const skein = (project: Project, line: string): Promise<string> =>
    runOnLaptop(site(), `cd ${project}; skein ${line}`);
  const forAll = (work: (project: Project) => Promise<string>): Promise<string> =>
    Promise.all(PROJECTS.map(work)).then((outputs) => outputs.join(''));
  /** For work that takes all the CPU that the machines share. */
  const inTurn = async (work: (project: Project) => Promise<string>): Promise<string> =>
    (await work('notes')) + (await work('shop'));
  const untilProtected = (project: Project): Promise<unknown> =>
    eventually(
      () => site().onLaptop(`skein protect ${project}`),
      ({ code }) => code === 0,
    );

  /** The other zones serve a project once it is spread. */
  async function sendToAllZones(project: Project): Promise<void> {
    for (const index of MACHINES.keys()) {
      const request = `curl -fsSk --connect-to ::${addressOf(index)}: https://${hostOf(project)}`;
      await eventually(
        () => site().onLaptop(request),
        ({ code }) => code === 0,
      );
    }
    clients.get(project)!.sendTo(MACHINES);
  }

  async function machineOf(project: Project, zone = 'paris'): Promise<string | undefined> {
    const output = await skein(
      project,
      `get pods -n ${project} -l app=${WRITERS[project]} --zone ${zone} -o json 2>/dev/null`,
    );
    const ready = (JSON.parse(output) as PodList).items.filter(
      ({ metadata, status }) =>
        metadata?.deletionTimestamp === undefined && status?.containerStatuses?.[0]?.ready,
    );
    return ready[0]?.spec?.nodeName;
  }

  /** `mayBeLost` are the orders that a restore gives up. */
  async function checkStored(project: Project, mayBeLost: readonly SentOrder[]): Promise<void> {
    const url = `https://${hostOf(project)}/orders`;
    const text = await runOnLaptop(site(), `curl -fsSk --connect-to ::${addressOf(0)}: ${url}`);
    const stored = text.split(' ').map(Number);
    const distinct = new Set(stored);
    assert.equal(stored.length, distinct.size, `${project} has stored an order twice`);
    for (const { number } of mayBeLost)
      if (!distinct.has(number)) confirmed[project].delete(number);
    assert.deepEqual(
      [...confirmed[project]].filter((number) => !distinct.has(number)),
      [],
    );
  }

  /** `work` returns the output of its commands. */
  function itFailsNoRequest(
    title: string,
    work: (round: number) => Promise<string>,
    { rounds = ROUNDS, isRestore = false, isReported = true } = {},
  ): void {
    it(`fails no request in ${rounds} ${title}`, async () => {
      const sent = { notes: [] as SentOrder[], shop: [] as SentOrder[] };
      for (let round = 1; round <= rounds; round++) {
        const output = await work(round);
        if (round === 1) process.stdout.write(output.replaceAll(/^(?=.)/gm, '        | '));
        const taken = await Promise.all(PROJECTS.map((project) => clients.get(project)!.take()));
        for (const [index, project] of PROJECTS.entries()) {
          const orders = taken[index]!;
          sent[project].push(...orders);
          for (const { number, status } of orders)
            if (status === 200) confirmed[project].add(number);
        }
        const failed = taken.flat().filter(({ status }) => status !== 200);
        assert.equal(failed.length, 0, `round ${round}: ${describeFailures(failed)}\n${output}`);
        for (const [index, project] of PROJECTS.entries())
          await checkStored(project, isRestore ? taken[index]! : []);
        if (isReported) assert.match(output, /requests waited up to [\d.]+ s, and none failed\./);
      }
      for (const project of PROJECTS) {
        const longestMs = sent[project].reduce(
          (most, { sentMs, endMs }) => Math.max(most, endMs - sentMs),
          0,
        );
        process.stdout.write(
          `      ${project}: ${sent[project].length} orders, the slowest in ${longestMs} ms\n`,
        );
      }
    });
  }

  before(async () => {
    const install = 'tar -xzf skein-*-linux-*.tar.gz --strip-components=1; ./skein install';
    const first = site().machine('paris');
    await first.run(`${install} --zone paris`);
    for (const name of MACHINES.slice(1)) {
      const zone = ZONES.includes(name) ? `--new-zone ${name}` : '';
      const [token] = (await first.run(`skein token create ${zone} 2>/dev/null`)).split('\n');
      await site()
        .machine(name)
        .run(`${install} ${addressOf(0)} --token ${token}`);
    }
    await prepareLaptop(site());
    const [link] = /^https:\S+$/m.exec(await first.run('skein user invite dev --role admin'))!;
    await runOnLaptop(
      site(),
      `skein login '${link}'; echo 'a long enough passphrase' > passphrase`,
    );
    for (const project of PROJECTS) {
      writeOnLaptop(site(), filesOf(project, 0, false));
      await skein(project, 'deploy');
      clients.set(project, await startOrders(site(), hostOf(project), MACHINES.slice(0, 2)));
    }
  });

  it('names `depends_on.restart` if a pool fails without it', async () => {
    const client = clients.get('shop')!;
    const counts: string[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await client.take();
      const output = await skein('shop', 'compose restart db');
      const orders = await client.take();
      const failed = orders.filter(({ status }) => status !== 200).length;
      if (round === 0) process.stdout.write(`        | ${output}`);
      assert.match(
        output,
        new RegExp(`, and ${failed} failed\\. .*depends_on: { db: { restart: true } }`),
      );
      counts.push(`${failed} of ${orders.length}`);
    }
    process.stdout.write(`      without the setting, ${counts.join(', ')} failed\n`);
    // That application is not affected.
    const others = await clients.get('notes')!.take();
    assert.deepEqual(
      others.filter(({ status }) => status !== 200),
      [],
    );
    writeOnLaptop(site(), filesOf('shop', 0));
    await skein('shop', 'deploy');
    await client.take();
  });

  itFailsNoRequest('stop-first deployments', (round) =>
    forAll((project) => {
      writeOnLaptop(site(), filesOf(project, round));
      return skein(project, 'deploy');
    }),
  );

  itFailsNoRequest('restarts', () =>
    forAll((project) => skein(project, `compose restart ${WRITERS[project]}`)),
  );

  itFailsNoRequest('volume moves', () =>
    forAll((project) => skein(project, `volumes move data -n ${project} --to any`)),
  );

  itFailsNoRequest('drains', async () => {
    const machine = await machineOf('shop');
    await runOnLaptop(site(), DELETE_OLD_VOLUMES);
    return runOnLaptop(site(), `skein drain ${machine} --move-volumes; skein uncordon ${machine}`);
  });

  itFailsNoRequest(
    'restores',
    (round) =>
      forAll(async (project) => {
        await skein(project, `backup ../${project}-${round}.backup --volumes ${PASSPHRASE}`);
        return skein(
          project,
          `restore ../${project}-${round}.backup pvc/data --replace -n ${project} ${PASSPHRASE}`,
        );
      }),
    { isRestore: true },
  );

  itFailsNoRequest('conversions by `protect`', async (round) => {
    await runOnLaptop(site(), DELETE_OLD_VOLUMES);
    return inTurn(async (project) => {
      if (round > 1) {
        await skein(project, `protect ${project} --survive nothing`);
        await skein(project, `spread ${project} --over paris`);
        await skein(project, `volumes move data -n ${project} --class skein-local`);
      }
      return skein(project, `protect ${project} --survive zone`);
    });
  });

  itFailsNoRequest(
    'moves between zones',
    (round) =>
      inTurn(async (project) => {
        if (round === 1) await sendToAllZones(project);
        const zone = ZONES[(round - 1) % ZONES.length];
        const output = await skein(project, `move ${project} --to ${zone}`);
        assert.match(
          output,
          new RegExp(`^${project} runs in ${zone}. Nothing was lost. \\d+ requests waited`, 'm'),
        );
        return output;
      }),
    { rounds: 4 * ROUNDS },
  );

  itFailsNoRequest(
    'evacuations',
    async () => {
      const zoneOf = async (project: Project): Promise<string | undefined> =>
        (await machineOf(project, 'all'))?.replace(/\d$/, '');
      await Promise.all(PROJECTS.map(untilProtected));
      const zone = await eventually(() => zoneOf('shop'), Boolean);
      const output = await runOnLaptop(site(), `skein evacuate ${zone}`);
      for (const project of PROJECTS)
        await eventually(
          () => zoneOf(project),
          (now) => now !== undefined && now !== zone,
        );
      return output + (await runOnLaptop(site(), `skein zones open ${zone}`));
    },
    { isReported: false },
  );
});
