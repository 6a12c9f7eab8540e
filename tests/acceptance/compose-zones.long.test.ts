// The Compose shop in three zones keeps its orders through moves, an evacuation, outages and `compose down -v`.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { missingOrders, moveStatus, startCustomer } from './order-checks.ts';
import type { Customer, Order } from './order-checks.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';
import type { CommandResult } from './shell.ts';

const DATABASE = 'deployment/db';

const OVERRIDE = `x-skein: { survive: zone }
services:
  web: { x-skein: !reset null, volumes: !reset [] }
  worker: !reset null
  db: { environment: { PGUSER: postgres } }
  admin: { image: nginx, x-skein: { host: admin.test, port: 80, password: 'ann:secret' } }
jobs:
  tick:
    image: postgres:15
    command: psql -h db -U postgres -c 'insert into ticks default values'
    environment: { PGPASSWORD: secret }
    triggers: { schedule: ['* * * * *'] }
volumes:
  db-data: { x-skein: { size: 300Mi } }
`;

const ORDERS_TABLE =
  'create table if not exists orders (id uuid primary key default gen_random_uuid());\ncreate table if not exists ticks (at timestamptz default now());\n';

const ORDER_HANDLER = `class Page(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        with closing(psycopg2.connect(os.environ["DATABASE_URL"], connect_timeout=2)) as db:
            with db, db.cursor() as cursor:
                cursor.execute("insert into orders default values returning id")
                (order,) = cursor.fetchone()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"order {order}".encode())

`;

/** Orders from the first zone that answers. */
const PLACE_ORDER = ZONES.map(
  (_zone, index) => `curl -fs --connect-timeout 0.5 -m 3 -X POST http://${addressOf(index)}:8000/`,
).join(' || ');

describe('the Compose shop in three zones', function () {
  const site = useSite(this, ZONES);
  this.bail(true);
  let customer: Customer;
  /** The orders that a failover has lost, within the interval that it reported. */
  const lost = new Set<string>();
  const run = (zone: string, script: string): Promise<string> => site().machine(zone).run(script);
  const keptOrders = (): readonly Order[] => customer.orders().filter(({ id }) => !lost.has(id));

  async function untilProtected(zone: string): Promise<{ primary: string; standby: string }> {
    await eventually(
      () => site().machine(zone).tryRun('skein protect shop'),
      ({ code }) => code === 0,
    );
    const { primary, standbys } = (await moveStatus(site(), zone))!;
    return { primary, standby: standbys[0]!.zone };
  }

  /** A claim that is being deleted keeps its data only until its pod stops, so each check begins with a restart. */
  async function restartAndCheck(primary: string, zones: readonly string[] = ZONES): Promise<void> {
    for (const zone of zones) await run(zone, 'skein delete pods -n shop -l "app in (web,db)"');
    await customer.orderAfter(Date.now());
    const orders = keptOrders();
    assert.deepEqual(await missingOrders(site(), primary, DATABASE, orders), []);
    for (const zone of zones)
      assert.match(await run(zone, 'skein get pvc db-data -n shop'), /Bound|Pending/);
    process.stdout.write(`      ${primary} has ${orders.length} orders; ${lost.size} were lost\n`);
  }

  /** The password, the isolation and the scheduled job work through each of these zones. */
  async function checkFeatures(primary: string, zones: readonly string[] = ZONES): Promise<void> {
    const since = new Date().toISOString();
    for (const zone of zones) {
      const curl = `curl -sk -m 5 -o /dev/null -w '%{http_code} ' --connect-to ::${site().addresses.get(zone)!.public[0]}: https://admin.test`;
      await eventually(
        () => site().onLaptop(`${curl}; ${curl} -u ann:secret`),
        ({ output }) => output === '401 200 ',
      );
      const fetch = (url: string): Promise<CommandResult> =>
        site().machine(zone).tryRun(`skein exec deploy/stranger -- timeout 3 wget -qO- ${url}`);
      await eventually(
        () => fetch('127.0.0.1'),
        ({ code }) => code === 0,
      );
      assert.notEqual((await fetch('admin.shop')).code, 0, zone);
    }
    const count = (query: string): Promise<string> =>
      run(primary, `skein exec -n shop ${DATABASE} -- psql -Atc "select ${query}" 2>/dev/null`);
    await eventually(
      () => count(`count(*) from ticks where at > '${since}'`),
      (text) => Number(text) > 0,
    );
  }

  it('is deployed with the goal zone', async () => {
    const install = 'tar -xzf skein-*-linux-*.tar.gz --strip-components=1; ./skein install';
    await run('paris', `${install} --zone paris`);
    for (const zone of ZONES.slice(1)) {
      const created = await run('paris', `skein token create --new-zone ${zone} 2>/dev/null`);
      await run(zone, `${install} ${addressOf(0)} --token ${created.split('\n')[0]}`);
    }
    await prepareLaptop(site());
    const [link] = /^https:\S+$/m.exec(await run('paris', 'skein user invite dev --role admin'))!;
    await runOnLaptop(site(), `skein login '${link}'; cp -r bin/examples/compose/. .`);
    const example = (path: string): string => readFileSync(join('examples/compose', path), 'utf8');
    writeOnLaptop(site(), {
      '.env': 'DB_PASSWORD=secret\n',
      'compose.override.yaml': OVERRIDE,
      'schema.sql': example('schema.sql') + ORDERS_TABLE,
      'web/app.py': example('web/app.py').replace(/^class Page.*\n/m, ORDER_HANDLER),
    });
    await runOnLaptop(site(), 'skein deploy');
    customer = await startCustomer(site(), PLACE_ORDER);
    await restartAndCheck((await untilProtected('paris')).primary);
  });

  it('has its password, its isolation and its job in every zone', async () => {
    for (const zone of ZONES) await run(zone, 'skein create deployment stranger --image=nginx');
    await checkFeatures((await untilProtected('paris')).primary);
    assert.match(await runOnLaptop(site(), 'skein compose run -T tick'), /INSERT 0 1/);
    assert.match(
      await runOnLaptop(site(), 'skein compose stop tick; skein compose start tick; skein deploy'),
      /^no changes/m,
    );
  });

  for (const zone of ['london', 'office', 'paris']) {
    it(`moves to ${zone}`, async () => {
      await runOnLaptop(site(), `skein move shop --to ${zone}`);
      await untilProtected(zone);
      await restartAndCheck(zone);
    });
  }

  it('leaves its home and primary zone, which is evacuated', async () => {
    await runOnLaptop(site(), 'skein evacuate paris');
    await eventually(
      () => run('paris', 'skein get pv 2>&1'),
      (volumes) => !volumes.includes('db-data'),
    );
    const { primary } = (await moveStatus(site(), 'london'))!;
    assert.notEqual(primary, 'paris');
    await restartAndCheck(primary);
    await runOnLaptop(site(), 'skein zones open paris');
  });

  for (const turn of ['first', 'second']) {
    it(`loses its primary zone and regains it, for the ${turn} time`, async () => {
      const { primary, standby } = await untilProtected('paris');
      const others = ZONES.filter((zone) => zone !== primary);
      await site().machine(primary).powerOff();
      await customer.orderAfter(Date.now());
      const { lostSince = '', fencedAt } = (await moveStatus(site(), standby))!.takeover!;
      for (const order of await missingOrders(site(), standby, DATABASE, keptOrders())) {
        const isReported =
          order.confirmedMs >= Date.parse(lostSince) && order.sentMs <= Date.parse(fencedAt);
        assert.ok(isReported, `${JSON.stringify(order)} is not from ${lostSince} to ${fencedAt}`);
        lost.add(order.id);
      }
      await restartAndCheck(standby, others);
      await checkFeatures(standby, others);
      // The lost zone returns to find that its volume is no longer needed, as after a long outage.
      const third = others.find((zone) => zone !== standby)!;
      await run(standby, `skein move shop --to ${third}`);
      await site().machine(primary).boot();
      await untilProtected(primary);
      await restartAndCheck(third);
    });
  }

  it('comes back from `compose down -v` by `volumes undelete`', async () => {
    await runOnLaptop(site(), 'skein compose down -v');
    for (const zone of ZONES) {
      await eventually(
        () => run(zone, 'skein get pv 2>&1'),
        (volumes) => !/shop\/db-data /.test(volumes),
      );
    }
    process.stdout.write(await runOnLaptop(site(), 'skein volumes undelete db-data -n shop'));
    await runOnLaptop(site(), 'skein deploy');
    await restartAndCheck((await untilProtected('paris')).primary);
  });
});
