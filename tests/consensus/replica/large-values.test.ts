// A zone with values so large that its history must be compacted while they are written.

import assert from 'node:assert/strict';
import { keptHistoryBytes } from '../../../consensus/store/compaction.ts';
import { put } from '../store/commands.ts';
import { createZone } from './zone.ts';

const mebibyte = 1 << 20;

describe('the log of a zone under large values', () => {
  it('compacts its history automatically before it grows too large', async function () {
    const zone = createZone(41);
    const { simulation } = zone;
    let opened = false;
    void zone.start('a', true).then(() => (opened = true));
    assert.ok(await simulation.run({ until: () => opened, limitMs: 10_000 }));
    const { store } = zone.members.get('a')!.zone;
    const value = 'x'.repeat(mebibyte);
    const writes = keptHistoryBytes / mebibyte + 20;
    for (let at = 0; at < writes; at++) {
      let isDone = false;
      void store
        .transact({ compare: [], success: [put('a', `${at}${value}`)] })
        .then((done) => (isDone = done.ok));
      assert.ok(await simulation.run({ until: () => isDone, limitMs: 10_000 }));
    }
    const isForgotten = () => {
      try {
        store.view.range('a', 'b', { revision: 3 });
        return false;
      } catch {
        return true;
      }
    };
    assert.ok(await simulation.run({ until: isForgotten, limitMs: 5_000 }), 'revision 3 is gone');
    const recent = store.view.revision() - 20;
    assert.equal(store.view.range('a', 'b', { revision: recent }).kvs.length, 1);
    assert.deepEqual(zone.failures, []);
  });
});
