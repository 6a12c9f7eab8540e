// A Compose project of release 0.5.0 keeps its pods, its data and its routes, and exposes nothing new.

import assert from 'node:assert/strict';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { eventually } from '../until.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import { addressOf } from './site.ts';

const MACHINES = ['m1', 'm2'];

const PROJECT = `services:
  web:
    image: busybox:uclibc
    command: httpd -f -p 80 -h /www
    init: true
    hostname: web.shop.test
    volumes: ['./www:/www:ro']
    x-skein: { host: shop.test, port: 80, tls: false }
  admin:
    image: busybox:uclibc
    command: httpd -f -p 80 -h /etc
    init: true
    expose: [80]
    labels: ['traefik.http.routers.admin.rule=Host(\`admin.test\`)']
  db:
    image: busybox:uclibc
    command: sleep 9999
    init: true
    environment: [RELEASE]
    volumes: ['data:/data']
  migrate:
    image: busybox:uclibc
    command: sh -c 'echo migrated >> /data/log'
    restart: 'no'
    volumes: ['data:/data']
volumes: { data: {} }
`;

describe('a Compose project that release 0.5.0 has deployed', function () {
  const site = useSite(this, MACHINES, {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  this.bail(true);
  const run = (script: string): Promise<string> => runOnLaptop(site(), `cd shop; ${script}`);
  const containers = (selector = 'app'): Promise<string> =>
    run(
      `skein get pods -n shop -l '${selector}' -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'`,
    );
  let released: string;

  async function expectDataAndRoutes(): Promise<void> {
    assert.equal(await run('skein compose exec -T db cat /data/log'), 'migrated\n');
    const visit = (host: string): Promise<string> =>
      run(`curl -s -m 5 -H 'Host: ${host}' http://${addressOf(1)}/ || true`);
    await eventually(
      () => visit('shop.test'),
      (page) => page === 'shop',
    );
    assert.match(await visit('admin.test'), /Nothing is served/);
  }

  before(async () => {
    const install = (name: string, flags: string): Promise<string> =>
      site()
        .machine(name)
        .run(`tar -xzf skein-0.5.0-*.tar.gz --strip-components=1; ./skein install ${flags}`);
    await install('m2', /\.\/skein install (.*)/.exec(await install('m1', ''))![1]!);
    const invitation = await site().machine('m1').run('skein user invite dev --role admin');
    await prepareLaptop(site());
    writeOnLaptop(site(), { 'shop/compose.yaml': PROJECT, 'shop/www/index.html': 'shop' });
    await run(`mkdir ../old; tar -xzf ${await releasedArchive('0.5.0')} --strip-components=1 -C ../old
      ../old/skein login '${/^https:\S+$/m.exec(invitation)![0]}'
      ../old/skein deploy`);
    await expectDataAndRoutes();
  });

  it('restarts only the service with mounted files when this release deploys it to the old machines', async () => {
    const others = await containers('app!=web');
    assert.match(await run('skein deploy'), /^update +web: mounts/m);
    assert.equal(await containers('app!=web'), others);
    await expectDataAndRoutes();
    assert.match(await run('skein deploy'), /^no changes$/m);
    released = await eventually(
      () => containers(),
      (ids) => ids.split(' ').length === 4,
    );
  });

  it('keeps its containers through the upgrade, and through the next deployment', async () => {
    await run(`skein upgrade apply ${await currentArchive()}; skein upgrade finish`);
    assert.match(await run('skein deploy'), /^no changes$/m);
    assert.equal(await containers(), released);
    await expectDataAndRoutes();
  });

  it('runs its database once', async () => {
    assert.match(
      await run('skein scale deployment/db -n shop --replicas 2 2>&1 || true'),
      /only writer of data/,
    );
    assert.equal(await containers(), released);
  });

  it('is changed, and can go back', async () => {
    await run('RELEASE=2 skein deploy');
    assert.match(await run('skein compose exec -T db env'), /RELEASE=2/);
    await expectDataAndRoutes();
    await run('skein compose rollback');
    assert.doesNotMatch(await run('skein compose exec -T db env'), /RELEASE|KUBERNETES/);
    await expectDataAndRoutes();
  });

  it('can still be deployed by the command line of 0.5.0', async () => {
    await run('RELEASE=3 ../old/skein deploy');
    await expectDataAndRoutes();
    const others = await containers('app!=web');
    await run('RELEASE=3 skein deploy');
    assert.equal(await containers('app!=web'), others);
    await expectDataAndRoutes();
  });
});
