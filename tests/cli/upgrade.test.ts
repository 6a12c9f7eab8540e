// What `skein upgrade` prints.

import assert from 'node:assert/strict';
import type { UpgradeObject } from '../../actors/index.ts';
import { upgradeText } from '../../cli/machines/upgrade-text.ts';

const status: UpgradeObject['status'] = {
  level: 1,
  newest: 2,
  peers: [
    { name: 'bob', version: '0.2.0', level: 2, isAlive: true },
    { name: 'ada', version: '0.1.0', level: 1, isAlive: false },
  ],
  migrations: [],
  brings: ['More is possible.'],
  missing: 'install the new version on ada',
};

describe('skein upgrade', () => {
  it('shows each peer, what the upgrade brings, and the next step', () => {
    const text = upgradeText({ status });
    assert.match(text, /ada +off +0\.1\.0 +1\nbob +alive +0\.2\.0 +2\n/);
    assert.match(text, /level 1 and can be raised to 2, which adds:\n- More is possible\.\n/);
    assert.match(text, /Next: install the new version on ada\.\n$/);
  });

  it('names the command that finishes it once nothing is missing, and nothing after that', () => {
    const { missing: _, ...ready } = status;
    assert.match(upgradeText({ status: ready }), /Next: skein upgrade finish\./);
    const peers = ready.peers.map((peer) => ({ ...peer, version: '0.2.0', level: 2 }));
    const done = { ...ready, peers, level: 2, migrations: [], brings: [] };
    assert.match(upgradeText({ status: done }), /at level 2\.\nNothing to do\.\n$/);
  });

  it('names the remaining peers of an upgrade that has no new format level', () => {
    const peers = Object.entries({ cy: '0.9.0', bob: '0.10.0', ada: '0.9.0' }).map(
      ([name, version]) => ({ name, version, level: 2, isAlive: true }),
    );
    const text = upgradeText({
      status: { level: 2, newest: 2, peers, migrations: [], brings: [] },
    });
    assert.match(text, /Next: install 0\.10\.0 on ada, cy\.\n$/);
  });
});
