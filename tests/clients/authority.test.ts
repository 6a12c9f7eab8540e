// Rotates a real cluster's certificate authority while kubectl uses the cluster.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, skein, temporaryDirectory } from '../e2e/cluster.ts';
import { createSmallZone } from '../e2e/small-zone.ts';
import { clientsOrSkip } from './clients.ts';
import { eventually } from '../until.ts';

describe('kubectl, while the authority of the cluster is replaced', function () {
  this.timeout(600_000);
  const zone = createSmallZone();
  const { path, remove } = temporaryDirectory();
  let kubectl = '';
  before(async function () {
    ({ kubectl } = await clientsOrSkip(this, '1.36'));
  });
  after(async () => {
    await zone.end();
    remove();
  });

  /** Prints a kubeconfig to a file of this test's own, as a person would. */
  const print = async (name: string): Promise<string> => {
    const file = join(path, name);
    const { out, code, err } = await zone.skein('ada', ['kubeconfig']);
    assert.equal(code, 0, err);
    writeFileSync(file, out, { mode: 0o600 });
    return file;
  };
  const nodesBy = (kubeconfig: string, peer: string) =>
    run(kubectl, ['--kubeconfig', kubeconfig, '--context', peer, 'get', 'nodes', '-o', 'name']);

  it('is served all the time, by old kubeconfigs until somebody ends them', async () => {
    for (const name of ['ada', 'bob', 'cyd']) await zone.start(name);
    await eventually(
      async () => (await zone.status('ada')).voters.length,
      (voters) => voters === 3,
    );
    const old = await print('old');
    const early = await zone.skein('ada', ['authority', 'rotate', '--finish']);
    assert.match(early.err, /start one with `skein authority rotate`/);
    // One is away all the time.
    await zone.stop('cyd');

    let isOver = false;
    const refusals: string[] = [];
    const reading = (async () => {
      for (let peer = 'ada'; !isOver; peer = peer === 'ada' ? 'bob' : 'ada') {
        const { code, err } = await nodesBy(old, peer);
        if (code !== 0) refusals.push(err);
      }
    })();
    const begun = await zone.skein('ada', ['authority', 'rotate']);
    isOver = true;
    await reading;
    assert.equal(begun.code, 0, begun.err);
    assert.match(begun.err, /unreachable, and get new certificates when they return: cyd/);
    assert.deepEqual(refusals, []);

    const fresh = await print('fresh');
    for (const peer of ['ada', 'bob']) {
      for (const kubeconfig of [old, fresh]) {
        const { code, err } = await nodesBy(kubeconfig, peer);
        assert.equal(code, 0, err);
        const isTold =
          /^Warning: \[old-certificate\] this kubeconfig stops working .*skein kubeconfig/m.test(
            err,
          );
        assert.equal(isTold, kubeconfig === old, err);
      }
    }
    const finished = await skein(['authority', 'rotate', '--finish', '--kubeconfig', old]);
    assert.match(finished.err, /This kubeconfig .* would stop working/);
    const ended = await zone.skein('ada', ['authority', 'rotate', '--finish']);
    assert.equal(ended.code, 0, ended.err);
    assert.notEqual((await nodesBy(old, 'ada')).code, 0);
    await zone.start('cyd');
    await eventually(
      () => nodesBy(fresh, 'cyd'),
      ({ code }) => code === 0,
    );
    assert.notEqual((await nodesBy(old, 'cyd')).code, 0);
    // Machines join with tokens of the new authority.
    const { out } = await zone.skein('bob', ['token', 'create']);
    await zone.start('dan', [], out.trim());
  });
});
