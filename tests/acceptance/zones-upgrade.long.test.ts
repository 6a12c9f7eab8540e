// Three zones of release 0.5.0 are upgraded one by one, while customers order and the owner goes on working.

import assert from 'node:assert/strict';
import { NEWEST_LEVEL } from '../../consensus/index.ts';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { BUCKET, EXPORT_KEYS, needsBucketServer, startBucket } from './bucket-service.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { hostOf, projectFiles } from './planned-work/order-app.ts';
import { startOrders, type OrderClient } from './planned-work/order-client.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';

const ENVIRONMENT = `${EXPORT_KEYS} SKEIN_BACKUP_PASSPHRASE='a passphrase for tests'; cd shop`;
/** Three zones save the shop's built image at once. */
const BACKUP_TIMEOUT_MS = 600_000;
const OLD_SKEIN = '../old/skein';
const HAS_ORDERS = "--in db -- psql -U postgres -c 'select 1/count(*) from orders'";

const shopFiles = (version: number): Readonly<Record<string, string>> => ({
  ...projectFiles(
    'shop',
    {
      environment: { DATABASE_URL: 'postgres://postgres:secret@db/postgres', VERSION: version },
      depends_on: { db: { condition: 'service_healthy', restart: true } },
    },
    {
      services: {
        db: {
          image: 'postgres:15',
          environment: { POSTGRES_PASSWORD: 'secret' },
          expose: [5432],
          volumes: ['data:/var/lib/postgresql/data'],
          healthcheck: { test: 'pg_isready -h 127.0.0.1', start_period: '1m' },
        },
      },
      volumes: { data: { 'x-skein': { size: '300Mi' } } },
    },
  ),
  'shop/compose.override.yaml': 'x-skein: { survive: zone }\n',
});

describe('three zones of 0.5.0 with a protected shop, a backup schedule and a login', function () {
  before(function () {
    needsBucketServer(this);
  });
  const site = useSite(this, ZONES, { moreFiles: async () => [await releasedArchive('0.5.0')] });
  this.bail(true);
  let customers: OrderClient | undefined;
  const confirmed = new Set<number>();
  after(() => customers?.stop());

  async function run(script: string): Promise<string> {
    const output = await runOnLaptop(site(), `${ENVIRONMENT}; set -e; ${script}`);
    if (process.env['SKEIN_TRANSCRIPT'] !== undefined)
      process.stdout.write(`$ ${script}\n${output}`);
    return output;
  }
  const until = async (script: string): Promise<string> =>
    (
      await eventually(
        () => site().onLaptop(`${ENVIRONMENT}; ${script}`),
        ({ code }) => code === 0,
      )
    ).output;
  const untilBackup = (command: string): Promise<string> =>
    eventually(
      () => run(command),
      (status) => /^Last/m.test(status),
      BACKUP_TIMEOUT_MS,
    );
  const listOrdersAt = (index: number): Promise<string> =>
    until(`curl -fsSk -m 20 --connect-to ::${addressOf(index)}: https://${hostOf('shop')}/orders`);

  /** Counts the orders since the last call, and remembers the confirmed ones. */
  async function takeOrders(): Promise<{ readonly sent: number; readonly failed: number }> {
    const orders = await customers!.take();
    for (const { number, status } of orders) if (status === 200) confirmed.add(number);
    return { sent: orders.length, failed: orders.filter(({ status }) => status !== 200).length };
  }

  /** Runs commands of the owner. Afterwards orders succeed in all zones, and no confirmed one is lost or doubled. */
  async function work(script: string, { mayFailOrders = false } = {}): Promise<string> {
    await takeOrders();
    const output = await run(script);
    const { sent, failed } = await takeOrders();
    process.stdout.write(`      ${failed} of ${sent} orders failed during: ${script}\n`);
    if (!mayFailOrders) assert.equal(failed, 0, output);
    await eventually(takeOrders, (later) => later.failed === 0);
    const stored = (await listOrdersAt(0)).split(' ').map(Number);
    const distinct = new Set(stored);
    assert.equal(stored.length, distinct.size, 'an order is stored twice');
    assert.deepEqual(
      [...confirmed].filter((number) => !distinct.has(number)),
      [],
    );
    return output;
  }

  const databaseStart = (): Promise<string> =>
    until("skein compose exec -T db psql -U postgres -Atc 'select pg_postmaster_start_time()'");

  /** Each zone has one machine, and traffic between zones passes through the peer that restarts. */
  async function upgrade(zone: string): Promise<void> {
    const started = await databaseStart();
    await work(`skein upgrade apply ${await currentArchive()} --zone ${zone}`, {
      mayFailOrders: true,
    });
    assert.equal(await databaseStart(), started, 'the database was restarted');
    await until('skein protect shop');
  }

  async function deploy(version: number): Promise<void> {
    writeOnLaptop(site(), shopFiles(version));
    assert.match(await work('skein deploy'), /^update +web/m);
  }

  it('are set up by that release', async () => {
    const install = 'tar -xzf skein-0.5.0-*.tar.gz --strip-components=1; ./skein install';
    const first = site().machine('paris');
    await first.run(`${install} --zone paris`);
    for (const zone of ZONES.slice(1)) {
      const token = await first.run(`skein token create --new-zone ${zone} 2>/dev/null | head -1`);
      await site()
        .machine(zone)
        .run(`${install} ${addressOf(0)} --token ${token.trim()}; skein zones allow paris --admin`);
    }
    await prepareLaptop(site());
    await startBucket(site());
    writeOnLaptop(site(), shopFiles(0));
    const [link] = /^https:\S+$/m.exec(await first.run('skein user invite dev --role admin'))!;
    await run(`mkdir ../old; tar -xzf ${await releasedArchive('0.5.0')} --strip-components=1 -C ../old
      ${OLD_SKEIN} login '${link}'
      ${OLD_SKEIN} deploy`);
    await until(`${OLD_SKEIN} protect shop`);
    for (const index of ZONES.keys()) await listOrdersAt(index);
    customers = await startOrders(site(), hostOf('shop'));
    await work(`env | grep ^AWS_ > ../keys
      ${OLD_SKEIN} create secret generic bucket -n kube-system --from-env-file ../keys
      ${OLD_SKEIN} backup schedule ${BUCKET} --volumes --secret kube-system/bucket`);
    await untilBackup(`${OLD_SKEIN} backup schedule`);
  });

  it('keep the shop through the upgrade of its primary zone, a deployment and a dump', async () => {
    await upgrade('paris');
    await deploy(1);
    const copy = "psql -h db -U postgres -c 'copy orders to stdout'";
    await work(`skein compose run -T -e PGPASSWORD=secret db ${copy} > ../dump; test -s ../dump`);
  });

  it("restore that release's backup, and move the database between two upgraded zones", async () => {
    await work(`skein backup verify -n shop ${HAS_ORDERS}`);
    await upgrade('london');
    await work('skein move shop --to london');
    await until('skein protect shop');
  });

  it('work at two format levels', async () => {
    await work('skein upgrade finish --zone paris; skein upgrade finish --zone london');
    await deploy(2);
    await work('skein compose rollback');
  });

  it('are all upgraded, and then fail no order in a move', async () => {
    await upgrade('office');
    assert.match(
      await work('skein upgrade finish --zone office'),
      new RegExp(`format level ${NEWEST_LEVEL}`),
    );
    for (const zone of ['office', 'paris', 'london']) {
      await work(`skein move shop --to ${zone}`);
      await until('skein protect shop');
    }
    await work('skein compose restart db');
  });

  it('get a schedule that follows the database, and keep the earlier backups', async () => {
    const [earlier] = /\S+\.backup/.exec(await run(`skein restore ${BUCKET} --list`))!;
    await work(`skein backup schedule ${BUCKET} --volumes --secret kube-system/bucket`);
    await untilBackup('skein backup schedule --zone london');
    await work(`skein backup verify -n shop ${HAS_ORDERS}`);
    assert.ok((await run(`skein restore ${BUCKET} --list`)).includes(earlier));
    // 0.5.0 has left a token for 10,000 machines in each zone, and the metadata addresses open.
    for (const zone of ZONES) {
      const { output } = await site().onLaptop(`skein doctor --zone ${zone}`);
      for (const remedy of output.match(/skein (token revoke \w+|annotate .*access=deny)/g) ?? [])
        await run(`${remedy} --zone ${zone}`);
    }
    // No authority issues certificates for the shop's host.
    await eventually(
      async () => (await site().onLaptop('skein doctor --zone all')).output,
      (text) =>
        text.match(/peer answered/g)?.length === ZONES.length &&
        !/^fault(?!.*certificate)/m.test(text),
    );
  });

  it('still accept the login of that release while its zone is off', async () => {
    customers!.sendTo(ZONES.slice(1));
    await takeOrders();
    await site().machine('paris').powerOff();
    await until('skein compose ps --zone london | grep -q "^db *running"');
    await eventually(takeOrders, ({ failed }) => failed === 0);
    const stored = new Set((await listOrdersAt(1)).split(' ').map(Number));
    assert.deepEqual(
      [...confirmed].filter((number) => !stored.has(number)),
      [],
    );
  });
});
