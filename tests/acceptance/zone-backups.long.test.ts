// The backups of a spread Compose shop follow it through a move, a failover and the loss of one zone and then of all.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { BUCKET, EXPORT_KEYS, needsBucketServer, startBucket } from './bucket-service.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { moveStatus } from './order-checks.ts';
import { ZONES } from './shop-checks.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';

const ENVIRONMENT = `${EXPORT_KEYS} SKEIN_BACKUP_PASSPHRASE='a passphrase for tests'`;

const OVERRIDE = `x-skein: { survive: zone }
services:
  web: { x-skein: !reset null, volumes: !reset [] }
  worker: !reset null
  db: { expose: [5432], environment: { PGUSER: postgres } }
  cache: { expose: [6379] }
volumes:
  db-data: { x-skein: { size: 300Mi } }
`;

/** Its claim exists only in the zones that have its volume. */
const NOTES = `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: notes, namespace: shop }
spec:
  selector: { matchLabels: { app: notes } }
  template:
    metadata: { labels: { app: notes } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: main
          image: postgres:15
          command: [sleep, infinity]
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 200Mi } } }
`;

describe('the backups of the Compose shop in three zones', function () {
  before(function () {
    needsBucketServer(this);
  });
  const site = useSite(this, ZONES, { hasSsh: true });
  this.bail(true);
  const run = async (script: string): Promise<string> => {
    const output = await runOnLaptop(site(), `${ENVIRONMENT}; set -e; ${script}`);
    if (process.env['SKEIN_TRANSCRIPT'] !== undefined)
      process.stdout.write(`$ ${script}\n${output}`);
    return output;
  };
  const until = (script: string): Promise<unknown> =>
    eventually(
      () => site().onLaptop(`${ENVIRONMENT}; ${script}`),
      ({ code }) => code === 0,
    );
  const addressOfZone = (zone: string): string =>
    addressOf((ZONES as readonly string[]).indexOf(zone));
  let running: readonly string[] = ZONES;
  let orderCount = 0;

  const primary = async (): Promise<string> => (await moveStatus(site(), running[0]!))!.primary;
  const sql = (flags: string, query: string): string =>
    `skein exec ${flags} deploy/db -- psql -Atqc '${query}'`;

  /** Writes into both volumes, and waits for a backup of the primary zone. Writing a schedule again begins one. */
  async function writeAndBackUp(): Promise<void> {
    const zone = `--zone ${await primary()}`;
    const there = `-n shop ${zone}`;
    await until(
      `${sql(there, 'create table if not exists orders (id int)')} && skein exec ${there} notes-0 -- true`,
    );
    orderCount++;
    await run(sql(there, `insert into orders values (${orderCount})`));
    await run(`skein exec ${there} notes-0 -- sh -c 'echo ${orderCount} > /data/last; sync'`);
    await run(`skein get backupschedule zone -o json ${zone} | skein create -f - ${zone}`);
    const status = await eventually(
      () => run(`skein backup schedule ${zone}`),
      (text) => /^(Last|Failed)/m.test(text),
    );
    assert.doesNotMatch(status, /Failed|Incomplete/);
  }

  async function assertComplete(flags: string): Promise<void> {
    await until(`${sql(flags, 'select 1')} && skein exec ${flags} notes-0 -- true`);
    assert.equal(await run(sql(flags, 'select count(*) from orders')), `${orderCount}\n`);
    assert.equal(await run(`skein exec ${flags} notes-0 -- cat /data/last`), `${orderCount}\n`);
  }

  /** A zone that does not have the data restores the copy. */
  async function assertRestorable(): Promise<void> {
    const writer = await primary();
    const zone = `--zone ${running.find((one) => one !== writer)}`;
    await run(`skein restore ${BUCKET} -n shop --into copy-${orderCount} ${zone}`);
    await assertComplete(`-n copy-${orderCount} ${zone}`);
    await run(`skein delete namespace copy-${orderCount} ${zone}`);
  }

  it('are set up with one command, which names the zones that get the credentials', async () => {
    await prepareLaptop(site());
    await startBucket(site());
    for (const zone of ZONES)
      await run(`skein machines add --zone ${zone} root@${addressOfZone(zone)}`);
    await run('cp -r bin/examples/compose/. .');
    writeOnLaptop(site(), {
      '.env': 'DB_PASSWORD=secret\n',
      'compose.override.yaml': OVERRIDE,
      'notes.yaml': NOTES,
    });
    await run(
      'skein deploy; skein apply -f notes.yaml; skein rollout status -n shop statefulset/notes',
    );
    await until('skein protect shop');
    const output = await run(`skein backup schedule ${BUCKET} --volumes --keys-from-env`);
    for (const zone of ZONES.slice(1))
      assert.match(output, new RegExp(`Zone ${zone} .* the bucket's credentials`));
    await writeAndBackUp();
    await run('skein backup verify -n shop');
  });

  it('follow a move', async () => {
    await run('skein move shop --to london');
    await writeAndBackUp();
    await assertRestorable();
    assert.doesNotMatch(await run('skein volumes -n shop'), /never/);
  });

  it('put a claim back in another zone, and it is protected again', async () => {
    const there = '-n shop --zone london';
    await run(sql(there, 'drop table orders'));
    const output = await run(`skein restore ${BUCKET} pvc/db-data -n shop --replace`);
    await assertComplete(there);
    await run(/skein delete pvc .*/.exec(output)![0]);
    await until('skein protect shop');
    await run('skein move shop --to paris');
    await assertComplete('-n shop --zone paris');
  });

  it('follow a failover from the zone that scheduled them, which is then given up', async () => {
    await until('skein protect shop');
    await site().machine('paris').powerOff();
    running = ZONES.slice(1);
    await eventually(primary, (zone) => zone !== 'paris');
    await until('skein zones lost paris --yes');
    await writeAndBackUp();
    await assertRestorable();
  });

  it('lead from a bare machine to the running site after the loss of all zones', async () => {
    const writer = await primary();
    await run(`skein move shop --to ${running.find((zone) => zone !== writer)}`);
    await writeAndBackUp();
    await site().machine('london').powerOff();
    await site().machine('office').reinstall();
    const restore = `skein machines add root@${addressOfZone('office')} --restore ${BUCKET} --yes --replaces-original`;
    assert.match((await site().onLaptop(`${ENVIRONMENT}; ${restore}`)).output, /--all-zones/);
    await run(`${restore} --all-zones`);
    await assertComplete('-n shop');
    await run(`curl -fsS http://${addressOfZone('office')}:8000/; ${restore} --all-zones`);
    await assertComplete('-n shop');
    await run('skein backup verify -n shop');
  });
});
