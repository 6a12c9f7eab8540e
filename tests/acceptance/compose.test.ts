// docs/tutorials/compose.md: a shop from its source, through a change under load, a mistake and a reboot.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { eventually } from '../until.ts';
import { MACHINES, prepareComposeSite, runOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import { startLoad, type Load } from './site-load.ts';
import { addressOf, SITE_NAME } from './site.ts';
import { followTutorial, readTutorial } from './tutorial-run.ts';
import { type Write, type Writes, resolveToAllMachines, startWrites } from './checked-writes.ts';

describe('the tutorial of a Compose project', function () {
  const site = useSite(this, MACHINES);
  let load: Load | undefined;
  let uploads: Writes | undefined;
  after(() => Promise.all([load?.stop(), uploads?.stop()]));

  /** The worker's checksum shows that the row and the file of an upload are both there. */
  const upload: Write = async (key) => {
    const url = `https://${SITE_NAME}/photos`;
    await runOnLaptop(site(), `curl -sS --fail-with-body -m 90 -X PUT -d ${key} ${url}/${key}`);
    const line = `${key} ${createHash('sha256').update(key).digest('hex')}\n`;
    return async () => {
      if (!listed.includes(line))
        listed = await eventually(
          () => runOnLaptop(site(), `curl -sS ${url}`),
          (text) => text.includes(line),
        );
      assert.equal(files.get(key), key);
    };
  };
  let listed = '';
  let files = new Map<string, string>();

  async function startClients(): Promise<void> {
    resolveToAllMachines(site(), [SITE_NAME]);
    uploads = startWrites(upload, 500);
    load = await startLoad(site(), addressOf(0));
  }

  async function checkUploads(): Promise<void> {
    assert.deepEqual(await uploads!.takeFailures(), []);
    await uploads!.stop();
    const found = await runOnLaptop(
      site(),
      "skein compose exec -T worker sh -c 'cd /uploads; grep . w*' 2>/dev/null",
    );
    files = new Map(found.split('\n').map((line) => line.split(':') as [string, string]));
    assert.ok((await uploads!.finish()) > 10);
    assert.match(
      await runOnLaptop(site(), 'skein compose logs web --grep photos/first'),
      /^web\/access 192\.0\.2\.254 PUT shop\.example\.org\/photos\/first 201 \d+ms \S+$/m,
    );
  }

  async function checkRequests(): Promise<void> {
    await load!.stop();
    const { visits } = load!;
    assert.deepEqual(
      visits.filter(({ status, body }) => status !== 200 || !/visitor \d+/.test(body)),
      [],
    );
    assert.match(visits[0]!.body, /to the shop/);
    assert.match(visits.at(-1)!.body, /to the new shop/);
  }

  async function rollBackAndImport(): Promise<void> {
    const run = (script: string): Promise<string> => runOnLaptop(site(), script);
    const inVolume = (script: string): Promise<string> =>
      run(`skein compose run --rm -T db sh -c 'cd /var/lib/postgresql/data; ${script}'`);
    // As nginx does, this asks Docker's DNS server for a name without the search list.
    await run(
      `skein compose exec -T -u 1 db sh -c '[ $(id -u) = 1 ] && nslookup -type=a cache. 127.0.0.11'`,
    );
    await run('skein compose rollback');
    assert.match(await run('skein compose exec -T web cat app.py'), /Welcome to the shop/);
    await run(String.raw`printf 'ARG WORD=one\nENV WORD=$WORD\n' >> web/Dockerfile`);
    assert.equal(
      await run('skein compose build -q --with-dependencies --build-arg WORD=two web 2>/dev/null'),
      '',
    );
    assert.match(await run('skein compose up web; skein compose exec -T web env'), /^WORD=two$/m);
    await run('skein compose cp db:/var/lib/postgresql/data/PG_VERSION .');
    assert.equal(await run('cat PG_VERSION'), '15\n');
    await run('skein compose stop db; skein volumes export db-data db.tar.gz -n shop');
    await inVolume('rm PG_VERSION');
    await run('skein volumes import db-data db.tar.gz -n shop --replace');
    await inVolume('test "$(cat PG_VERSION)" = 15');
  }

  it('shows the file of the example', () => {
    assert.ok(
      readTutorial('compose').includes(readFileSync('examples/compose/compose.yaml', 'utf8')),
    );
  });

  it('works as written, and no request fails or is lost', async () => {
    await followTutorial('compose', site(), {
      'set up the cluster and the laptop': async () => {
        await prepareComposeSite(site());
        const [link] = /^https:\S+$/m.exec(
          await site().machine('m1').run('skein user invite dev --role admin'),
        )!;
        await runOnLaptop(site(), `skein login '${link}'; cp -r bin/examples/compose/. .`);
      },
      'start the load': startClients,
      'check that no request failed': checkRequests,
      'check every upload': checkUploads,
      'roll back, export and import': rollBackAndImport,
    });
  });
});
