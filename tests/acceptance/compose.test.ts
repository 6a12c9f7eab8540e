// docs/tutorials/compose.md: a shop from its source, through a change under load, a mistake and the loss of a machine.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { PodList } from 'kubernetes-types/core/v1.d.ts';
import { eventually } from '../until.ts';
import { MACHINES, prepareComposeSite, runOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';
import { startLoad, type Load } from './site-load.ts';
import { addressOf } from './site.ts';
import { followTutorial, readTutorial } from './tutorial-run.ts';

describe('the tutorial of a Compose project', function () {
  const site = useSite(this, MACHINES);
  let load: Load | undefined;
  after(() => load?.stop());

  /** The machines of the service's ready pods. */
  async function nodesOf(service: string): Promise<readonly string[]> {
    const output = await runOnLaptop(
      site(),
      `skein get pods -n shop -l app=${service} -o json 2>/dev/null`,
    );
    return (JSON.parse(output) as PodList).items
      .filter(({ metadata }) => metadata?.deletionTimestamp === undefined)
      .filter(({ status }) =>
        status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True'),
      )
      .map(({ spec }) => spec!.nodeName!);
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

  async function switchOff(): Promise<void> {
    const [database] = await nodesOf('db');
    const web = await eventually(
      () => nodesOf('web'),
      ({ length }) => length === 2,
    );
    assert.notEqual(web[0], web[1]);
    const lost = web.find((name) => name !== database)!;
    load = await startLoad(site(), addressOf(MACHINES.findIndex((name) => name === database)));
    await site().machine(lost).powerOff();
    await eventually(
      () => nodesOf('web'),
      (names) => names.length === 2 && !names.includes(lost),
    );
    const seen = load.visits.length;
    await eventually(
      () => Promise.resolve(load!.visits.slice(seen).slice(-20)),
      (last) => last.length === 20 && last.every(({ body }) => /visitor \d+/.test(body)),
    );
    await load.stop();
    // Only requests that were on their way to the lost machine may fail.
    const failed = load.visits.filter(({ status }) => status !== 200);
    assert.ok(failed.length <= 8, JSON.stringify(failed));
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
    // Stderr has a note if the laptop's first peer is the lost machine.
    await inVolume('test "$(cat PG_VERSION)" = 15');
  }

  it('shows the file of the example', () => {
    assert.ok(
      readTutorial('compose').includes(readFileSync('examples/compose/compose.yaml', 'utf8')),
    );
  });

  it('works as written, and no request fails during a rollout', async () => {
    await followTutorial('compose', site(), {
      'set up the cluster and the laptop': async () => {
        await prepareComposeSite(site());
        const [link] = /^https:\S+$/m.exec(
          await site().machine('m1').run('skein user invite dev --role admin'),
        )!;
        await runOnLaptop(site(), `skein login '${link}'; cp -r bin/examples/compose/. .`);
      },
      'start the load': async () => (load = await startLoad(site(), addressOf(0))),
      'check that no request failed': checkRequests,
      'switch off a web machine': switchOff,
      'roll back, export and import': rollBackAndImport,
    });
  });
});
