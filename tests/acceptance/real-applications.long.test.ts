// A small company's year with WordPress, Gitea, and Django with Celery; then with RabbitMQ and Meilisearch.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { MACHINES } from './compose-site.ts';
import { useRealSite, type RealSite } from './real-applications/real-site.ts';
import { addressOf, LAPTOP } from './site.ts';

async function cutPower({ site, takeFailures }: RealSite, machine: string): Promise<void> {
  await site().machine(machine).powerOff();
  await site().machine(machine).boot();
  await takeFailures();
}

describe('WordPress, Gitea, and Django with Celery', function () {
  const NAMES = ['blog', 'forge', 'shop'] as const;
  const real = useRealSite(this, NAMES);
  const { run, fail, deploy, takeFailures, machinesOf } = real;
  const assertNoWriteFailed = async (): Promise<void> => assert.deepEqual(await takeFailures(), []);
  const URLS = 'app/store/urls.py';

  it('are deployed, each with its volumes on one machine, and with the content of a folder', async () => {
    await run('forge', 'mkdir data; echo before > data/old; chown -R 1000:1000 data');
    for (const name of NAMES) {
      const output = await deploy(name);
      assert.doesNotMatch(output, /MountVolume/);
      if (name === 'shop') assert.match(output, /replicas of web all run on m\d/);
      assert.equal((await machinesOf(name)).length, 1);
    }
    assert.match(
      await run('forge', 'skein compose exec -T server cat /var/lib/gitea/old'),
      /before/,
    );
    await assertNoWriteFailed();
  });

  it('serve SSH, a WebSocket, a large upload and a scheduled job', async () => {
    for (const index of MACHINES.keys())
      assert.match(await run('forge', `ssh-keyscan -p 222 ${addressOf(index)}`), /ssh-rsa/);
    const upgrade = `-H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: ${btoa('0123456789abcdef')}'`;
    assert.match(await run('shop', `curl -s -m 3 --http1.1 ${upgrade} $URL/ || true`), /hello/);
    await run('shop', 'yes | head -c 60000000 | curl -fsS --data-binary @- $URL/receipts/large');
    await eventually(
      () => run('shop', 'curl -sS $URL/receipts/large | head -n 1; skein compose logs count'),
      (output) => /^60000000 y$/m.test(output) && /^count\S+ \d+$/m.test(output),
    );
  });

  it('keep the good release of Django if the new one fails, or answers nothing', async () => {
    await run('shop', `sed -i s/Receipt.objects.count/Recipe.objects.count/ ${URLS}`);
    assert.match(await fail('shop', 'skein deploy'), /Rolled back/);
    await run(
      'shop',
      `sed -i s/Recipe/Receipt/ ${URLS}; echo 'import time; time.sleep(900)' >> app/server.py`,
    );
    assert.match(await fail('shop', 'skein deploy --timeout 45s'), /Rolled back/);
    await run('shop', "sed -i '$d' app/server.py");
    assert.match(await run('shop', 'curl -sS $URL/'), /^release one/);
    await takeFailures();
  });

  it('finish a slow request during a release, and roll back', async () => {
    const output = await run(
      'shop',
      `sed -i 's/release one/release two/' ${URLS}; curl -sS $URL/slow/20 > slow & skein deploy; wait; cat slow; curl -sS $URL/`,
    );
    assert.match(output, /finishedrelease two/);
    assert.match(await run('shop', 'skein compose rollback; curl -sS $URL/'), /release one/);
    await run('shop', `sed -i 's/release two/release one/' ${URLS}`);
    await takeFailures();
  });

  it('exit with 1 and name the way back if WordPress has a wrong password', async () => {
    assert.match(await fail('blog', 'WORDPRESS_PASSWORD=wrong skein deploy'), /[Rr]oll(ed )?back/);
    await run('blog', 'skein deploy; curl -fsS -o /dev/null $URL/');
    await takeFailures();
  });

  it('tell who has requested a path, and why a request has failed', async () => {
    await run('shop', 'curl -sS -o /dev/null $URL/receipts/none?token=secret');
    const found = await eventually(
      () => run('shop', 'skein compose logs web --grep /receipts/none -C 3'),
      (output) => output.includes(`${LAPTOP} GET shop.example.org/receipts/none 500 `),
    );
    assert.match(found, /Traceback/);
    assert.doesNotMatch(found, /access.*secret/);
  });

  it('are deployed by a colleague without .env, whose stale copy is refused', async () => {
    const invitation = await run('blog', 'skein user invite ann --role edit -n blog');
    const asAnn = 'export HOME=$HOME/ann; mkdir -p $HOME; cp compose.yaml $HOME; cd';
    await run(
      'blog',
      `cp .env old.env; ${asAnn}; skein login ${/^https:\S+/m.exec(invitation)![0]}`,
    );
    assert.match(await run('blog', `${asAnn}; skein deploy`), /no changes/);
    await run('blog', 'skein compose env DB_PASSWORD=newer');
    assert.match(
      await fail('blog', `cp old.env ../ann/.env; ${asAnn}; skein deploy`),
      /DB_PASSWORD/,
    );
    await run('blog', 'skein compose env "$(grep DB_PASSWORD old.env)"; skein deploy');
    await assertNoWriteFailed();
  });

  it('scale the web service, and refuse to scale a database', async () => {
    await run('shop', 'skein scale deployment/web --replicas 3 -n shop');
    await fail('shop', 'skein scale deployment/db --replicas 2 -n shop');
    await run('shop', 'skein scale deployment/web --replicas 2 -n shop');
    await assertNoWriteFailed();
  });

  it('are named before a reboot, and fail no write if their volumes move', async () => {
    const refusal = await fail('shop', 'skein machines reboot --all');
    for (const host of ['blog', 'git', 'shop']) assert.ok(refusal.includes(`${host}.example.org`));
    await run('shop', 'skein machines reboot --all --move-volumes');
    await assertNoWriteFailed();
    for (const name of NAMES) assert.equal((await machinesOf(name)).length, 1);
  });

  it('come back after a power cut', async () => cutPower(real, (await machinesOf('shop'))[0]!));

  it('leave a machine that is drained, without a failed write', async () => {
    const [machine] = await machinesOf('shop');
    await run('shop', `skein drain ${machine} --move-volumes`);
    await assertNoWriteFailed();
    assert.equal((await machinesOf('shop')).length, 1);
  });

  it('have every acknowledged write, also after their data is exported and imported', async () => {
    await run(
      'blog',
      `skein compose stop; skein volumes export db db.tar.gz -n blog; tar -tf db.tar.gz | grep -q wp_posts
      skein volumes import db db.tar.gz -n blog --replace; skein deploy`,
    );
    await real.checkWrites();
  });
});

describe('RabbitMQ and Meilisearch', function () {
  const NAMES = ['broker', 'search'] as const;
  const real = useRealSite(this, NAMES);
  const { run, deploy, takeFailures, machinesOf } = real;

  for (const name of NAMES) {
    it(`are deployed, restarted and changed without a failed write: ${name}`, async () => {
      await deploy(name);
      await run(name, 'skein compose restart');
      await run(
        name,
        "sed -i 's/restart: always/&\\n    mem_limit: 1g/' compose.yaml; skein deploy",
      );
      assert.deepEqual(await takeFailures(), []);
    });
  }

  it('fail no write in a reboot that moves their volumes', async () => {
    await run('broker', 'skein machines reboot --all --move-volumes');
    assert.deepEqual(await takeFailures(), []);
  });

  it('have every acknowledged write after a power cut', async () => {
    await cutPower(real, (await machinesOf('broker'))[0]!);
    await real.checkWrites();
  });
});
