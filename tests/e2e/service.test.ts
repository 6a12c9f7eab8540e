// `skein install` on a machine with systemd, which is started for that.

import assert from 'node:assert/strict';
import { namespaceTrouble, runInNamespace } from '../containerd/systemd/namespace.ts';
import { skipBecause } from '../skip-because.ts';
import { skein } from './cluster.ts';

describe('skein install', function () {
  this.timeout(20 * 60_000);

  it('says what to do where there is no systemd', async function () {
    const { hasSystemd } = await import('../../cli/machines/service/systemd.ts');
    skipBecause(this, 'machine without systemd', hasSystemd() ? 'systemd runs' : undefined);
    const { code, err } = await skein(['install']);
    assert.equal(code, 1);
    assert.match(err, /has no systemd.* run `skein up` with the same flags/);
  });

  it('makes a service that keeps pods while it restarts, and takes it away', async function () {
    skipBecause(this, 'systemd', await namespaceTrouble());
    const files = ['dist/tests/e2e/service-machine.test.js'];
    const { isPassed, output } = await runInNamespace(files);
    assert.ok(isPassed, output);
  });
});
