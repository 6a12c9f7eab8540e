// Installed machines of earlier releases: the way from 0.5.0 and back, and the refusal of a running zone that is older.

import assert from 'node:assert/strict';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import type { Site } from './site.ts';

const MACHINES = ['m1', 'm2', 'm3'];

const PROJECT = `services:
  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: secret }
    volumes: ['data:/var/lib/postgresql/data']
    restart: always
  web:
    image: busybox:uclibc
    command: httpd -f -p 80 -h /uploads
    init: true
    volumes: ['uploads:/uploads']
    x-skein: { host: shop.test, port: 80, tls: false }
volumes: { data: {}, uploads: {} }
`;

/** Also gives the laptop a login, and that release's command line as `old/skein`. */
async function installRelease(
  site: Site,
  names: readonly string[],
  version: '0.4.0' | '0.5.0',
): Promise<void> {
  const install = (name: string, flags: string): Promise<string> =>
    site
      .machine(name)
      .run(`tar -xzf skein-${version}-*.tar.gz --strip-components=1; ./skein install ${flags}`);
  const [first = '', ...others] = names;
  const joining = /\.\/skein install (.*)/.exec(await install(first, ''))![1]!;
  for (const name of others) await install(name, joining);
  const invitation = await site.machine(first).run('skein user invite dev --role admin');
  await prepareLaptop(site);
  await runOnLaptop(
    site,
    `mkdir old; tar -xzf ${await releasedArchive(version)} --strip-components=1 -C old
    old/skein login '${/^https:\S+$/m.exec(invitation)![0]}'`,
  );
}

describe('three machines of 0.5.0 with a Compose project, a backup schedule and a login', function () {
  const site = useSite(this, MACHINES, {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  this.bail(true);
  const run = (script: string): Promise<string> => runOnLaptop(site(), `cd shop; ${script}`);
  const query = (skein: string, sql: string): Promise<string> =>
    run(`${skein} compose exec -T db psql -h 127.0.0.1 -U postgres -Atc '${sql}'`);
  const containers = (skein: string): Promise<string> =>
    run(
      `${skein} get pods -n shop -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'`,
    );
  let started: readonly string[];

  async function expectUndisturbed(skein: string, version: string): Promise<void> {
    const peers = await run(`${skein} upgrade`);
    assert.equal(peers.match(new RegExp(`alive +${version}`, 'g'))?.length, 3, peers);
    // The releases differ in the project's isolation, which restarts nothing.
    await run(`${skein} deploy`);
    assert.match(await run(`${skein} deploy`), /^no changes$/m);
    assert.deepEqual(
      [
        await containers(skein),
        await query(skein, 'select pg_postmaster_start_time(), id from orders'),
      ],
      started,
    );
    assert.match(await run(`${skein} backup schedule`), /\/var\/backups\/skein/);
  }

  before(async () => {
    await installRelease(site(), MACHINES, '0.5.0');
    for (const name of MACHINES) await site().machine(name).run('mkdir -p /var/backups/skein');
    writeOnLaptop(site(), { 'shop/compose.yaml': PROJECT, passphrase: 'a passphrase for tests' });
    await run('../old/skein deploy');
    await eventually(() => query('../old/skein', 'create table orders as select 1 as id'), Boolean);
    await run(
      '../old/skein backup schedule /var/backups/skein --volumes --passphrase-file ../passphrase',
    );
    started = [
      await containers('../old/skein'),
      await query('../old/skein', 'select pg_postmaster_start_time(), id from orders'),
    ];
  });

  it('are upgraded', async () => {
    assert.match(
      await run(`skein upgrade apply ${await currentArchive()}`),
      /Next: skein upgrade finish/,
    );
    await expectUndisturbed('skein', '0.6.0');
  });

  it('are rolled back', async () => {
    await run(`skein upgrade apply ${await releasedArchive('0.5.0')}`);
    await expectUndisturbed('../old/skein', '0.5.0');
  });

  it('are upgraded by the command line of 0.5.0, and finished', async () => {
    await run(`../old/skein upgrade apply ${await currentArchive()}`);
    assert.match(await run('skein upgrade finish'), /format level 6/);
    await expectUndisturbed('skein', '0.6.0');
  });
});

describe('a running zone of 0.4.0', function () {
  const names = MACHINES.slice(0, 2);
  const site = useSite(this, names, {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.4.0')],
  });
  before(() => installRelease(site(), names, '0.4.0'));

  it('is told to step through 0.5.0 by each way of upgrading, and no peer restarts', async () => {
    const mainPids = (): Promise<readonly string[]> =>
      Promise.all(names.map((name) => site().machine(name).run('systemctl show -p MainPID skein')));
    const before = await mainPids();
    const attempts = [
      await site().onLaptop(`skein upgrade apply ${await currentArchive()}`),
      await site().onLaptop(`old/skein upgrade apply ${await currentArchive()}`),
      await site()
        .machine('m1')
        .tryRun('tar -xzf skein-0.6.0-*.tar.gz --strip-components=1; ./skein install --migrate'),
    ];
    for (const { code, output } of attempts) {
      assert.equal(code, 1, output);
      assert.match(output, /is at format level 4[^]*release 0\.5\.0/);
    }
    assert.deepEqual(await mainPids(), before);
  });
});
