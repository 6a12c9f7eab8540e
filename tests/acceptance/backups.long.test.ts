// The Compose shop is backed up to a real S3 server while PostgreSQL and SQLite are written, and comes back each time.
//
// SKEIN_ROUNDS sets another number of backups.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';
import {
  BUCKET,
  bucketRequest,
  EXPORT_KEYS,
  needsBucketServer,
  startBucket,
} from './bucket-service.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import { addressOf, LAPTOP, serve } from './site.ts';

const MACHINES = ['m1', 'm2'];
const ROUNDS = Number(process.env['SKEIN_ROUNDS'] ?? 20);
const ENVIRONMENT = `${EXPORT_KEYS} SKEIN_BACKUP_PASSPHRASE='a passphrase for tests'`;

/** Only a copy of the shop has no order placed for it, so its databases stay as they were restored. */
const WRITER = `import os, socket, sqlite3, time, psycopg2
namespace = open("/etc/resolv.conf").read().split("search ")[1].split(".")[0]
notes = sqlite3.connect("/notes/db", isolation_level=None)
notes.execute("pragma journal_mode=wal")
notes.execute("create table if not exists notes (id integer primary key, text blob)")
orders = None
for turn in range(10**9):
    time.sleep(0.01)
    try:
        if turn % 50 == 0:
            socket.create_connection(("${LAPTOP}", 2525), 1).sendall(f"from {namespace}\\n".encode())
        if namespace != "shop":
            continue
        notes.execute("insert into notes (text) values (randomblob(500))")
        orders = orders or psycopg2.connect(host="db", user="postgres", password="secret", connect_timeout=2)
        orders.autocommit = True
        orders.cursor().execute("insert into orders (text) values (repeat(md5(random()::text), 20))")
        if turn % 40 == 0:
            orders.cursor().execute("checkpoint")
    except Exception as error:
        orders = None
`;

const OVERRIDE = `services:
  web: { x-skein: !reset null, volumes: !reset [] }
  worker: !reset null
  db: { environment: { PGUSER: postgres } }
  writer:
    build: web
    user: root
    init: true
    restart: always
    command: python3 /writer.py
    volumes: ['notes:/notes', './writer.py:/writer.py:ro']
volumes: { notes: {} }
`;

const sqlite = (query: string): string =>
  `deploy/writer -- python3 -c "import sqlite3; print(*sqlite3.connect('/notes/db').execute('${query}').fetchone())"`;
const psql = (query: string): string => `deploy/db -- psql -Atc '${query}'`;
const AMCHECK = 'pg_amcheck --install-missing --heapallindexed postgres';
const CHECK = `--in db -- sh -ec '${AMCHECK}; psql -Atc "select count(*) > 0 from orders" | grep -qx t'`;

/** For each database: its highest id, and the number of its rows. */
type Rows = readonly [orders: readonly string[], notes: readonly string[]];

describe('the backups of the Compose shop in a bucket', function () {
  before(function () {
    needsBucketServer(this);
  });
  const site = useSite(this, MACHINES, { hasSsh: true });
  this.bail(true);
  const run = (script: string): Promise<string> =>
    runOnLaptop(site(), `${ENVIRONMENT}; set -e; ${script}`);
  const fail = async (script: string): Promise<string> => {
    const { code, output } = await site().onLaptop(`${ENVIRONMENT}; ${script}`);
    assert.equal(code, 1, output);
    return output;
  };
  const show = (text: string): void =>
    void process.stdout.write(text.replace(/^(?=.)/gm, '      '));
  const addresses = MACHINES.map((_name, index) => `root@${addressOf(index)}`).join(' ');
  const names: string[] = [];

  const query = async (namespace: string, command: string): Promise<readonly string[]> =>
    (await run(`skein exec -n ${namespace} ${command}`)).trim().split(/[ |]/);
  const readRows = async (): Promise<Rows> => [
    await query('shop', psql('select max(id), count(*) from orders')),
    await query('shop', sqlite('select max(id), count(*) from notes')),
  ];

  async function assertIntact(namespace: string, [orders, notes]: Rows): Promise<void> {
    await run(`skein exec -n ${namespace} deploy/db -- ${AMCHECK}`);
    assert.deepEqual(await query(namespace, sqlite('pragma integrity_check')), ['ok']);
    assert.deepEqual(
      await query(namespace, psql(`select max(id), count(*) from orders where id <= ${orders[0]}`)),
      orders,
    );
    assert.deepEqual(
      await query(namespace, sqlite(`select max(id), count(*) from notes where id <= ${notes[0]}`)),
      notes,
    );
  }

  async function untilBackup(): Promise<string> {
    const status = await eventually(
      () => run('skein backup schedule'),
      (text) => /^(Last|Failed)/m.test(text),
    );
    assert.doesNotMatch(status, /Failed|Incomplete/);
    names.push(/^Last: (\S+)/m.exec(status)![1]!);
    return status;
  }

  /** The same schedule, written again, begins its next backup at once. Resolves with the rows that it must have. */
  async function backUp(): Promise<Rows> {
    const rows = await readRows();
    await run('skein get backupschedule zone -o json | skein create -f -');
    show(
      `${[...(await untilBackup()).matchAll(/frozen for (\S+ s)/g)].map(([, pause]) => pause).join(', ')}\n`,
    );
    return rows;
  }

  it('are set up with one command', async () => {
    await prepareLaptop(site());
    await startBucket(site());
    const sink = `echo listening; exec nc -lk ${LAPTOP} 2525 > ${site().laptopHome}/mails`;
    await site().startService(
      serve(site().laptopNetwork, sink, 'listening', join(site().laptopHome, 'sink.log')),
    );
    await run(`skein machines add ${addresses}; cp -r bin/examples/compose/. .`);
    writeOnLaptop(site(), {
      '.env': 'DB_PASSWORD=secret\n',
      'compose.override.yaml': OVERRIDE,
      'writer.py': WRITER,
      'schema.sql': `${readFileSync('examples/compose/schema.sql', 'utf8')}create table if not exists orders (id serial primary key, text text);\n`,
    });
    await run('skein deploy');
    await eventually(readRows, ([[last]]) => Number(last) > 100);
    show(await run(`skein backup schedule ${BUCKET} --volumes --keys-from-env --keep 100`));
    show(await untilBackup());
    // Without the variables, it takes the keys of the schedule.
    show(await run(`unset AWS_ACCESS_KEY_ID; skein backup verify -n shop --every 24h ${CHECK}`));
    assert.doesNotMatch(await run('skein volumes trash; skein get ns; skein images'), /verify/);
    assert.doesNotMatch(await run('skein volumes -n shop'), /never/);
  });

  for (let round = 1; round <= ROUNDS; round++)
    it(`have every acknowledged write in backup ${round}`, async () => {
      const rows = await backUp();
      await run(`skein restore ${BUCKET} -n shop --into copy-${round}`);
      await assertIntact(`copy-${round}`, rows);
      await run(`skein delete namespace copy-${round}`);
    });

  it('let no copy send mail', () => {
    const mails = readFileSync(join(site().laptopHome, 'mails'), 'utf8').trim().split('\n');
    assert.deepEqual([...new Set(mails)], ['from shop']);
  });

  it('put one claim back, also after a killed attempt', async () => {
    const rows = await backUp();
    await run(`skein exec -n shop ${psql('drop table orders')}`);
    const restore = `skein restore ${BUCKET} pvc/db-data -n shop --replace`;
    await site().onLaptop(
      `${ENVIRONMENT}; ${restore} 2> log & until grep -q filling log; do sleep 0.1; done; sleep 1; kill -9 $!`,
    );
    const output = await run(restore);
    show(output);
    await eventually(
      () => site().onLaptop(`skein exec -n shop ${psql('select 1')}`),
      ({ code }) => code === 0,
    );
    await assertIntact('shop', rows);
    await run(/skein delete pvc .*/.exec(output)![0]);
  });

  it('fail the verification with a truncated file, a missing link or an empty database', async () => {
    await backUp();
    await backUp();
    const [parent, last] = names.slice(-2).map((name) => `${name}.volumes/shop.db-data`) as [
      string,
      string,
    ];
    await run(
      `${bucketRequest(last, '-o whole')}; head -c -100 whole > cut; ${bucketRequest(last, '-T cut')}`,
    );
    assert.match(await fail('skein backup verify'), /truncated/);
    assert.match(await fail('skein doctor'), /verification of the backup of shop failed/);
    await run(
      `${bucketRequest(last, '-T whole')}; ${bucketRequest(parent, '-o link')}; ${bucketRequest(parent, '-X DELETE')}`,
    );
    assert.match(await fail('skein backup verify'), /shop\.db-data/);
    await run(`${bucketRequest(parent, '-T link')}; skein compose stop writer`);
    await run(
      `skein exec -n shop ${psql('truncate orders')}; skein backup empty.backup --volumes; skein compose start writer`,
    );
    assert.match(
      await fail(`skein backup verify empty.backup -n shop ${CHECK}`),
      /the check exited with 1/,
    );
    await run('skein backup verify');
    assert.doesNotMatch((await site().onLaptop('skein doctor')).output, /verif/);
  });

  it('lead from bare machines to the running site', async () => {
    const rows = await backUp();
    await Promise.all(MACHINES.map((name) => site().machine(name).reinstall()));
    const restore = `skein machines add ${addresses} --restore ${BUCKET} --yes --replaces-original`;
    show(await run(restore));
    await assertIntact('shop', rows);
    await run(`curl -fsS http://${addressOf(1)}:8000/; ${restore}`);
  });

  it('come back with install --restore on one machine', async () => {
    const rows = await backUp();
    await Promise.all(MACHINES.map((name) => site().machine(name).reinstall()));
    await site()
      .machine('m1')
      .run(
        `${ENVIRONMENT}; tar -xzf skein-*.tar.gz --strip-components=1; ./skein install --restore ${BUCKET} --yes --replaces-original`,
      );
    await eventually(
      () => site().onLaptop(`curl -fsS http://${addressOf(0)}:8000/`),
      ({ code }) => code === 0,
    );
    await assertIntact('shop', rows);
  });
});
