// A copy of a volume is marked as torn if any file changes while the volume is read.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { tarArchives } from '../../../../../actors/node/containers/volumes/disk/volume-archive.ts';
import { withTornCheck } from '../../../../../actors/objects/storage/torn-copy.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { until } from '../../../../until.ts';

/** More than the coarse clock of file times lags behind. */
const CLOCK_TICK_MS = 20;

describe('the copy of a volume in use', () => {
  let directory: string;
  before(function () {
    if (process.platform !== 'linux') skipBecause(this, 'GNU find', 'not Linux');
  });
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-torn-'));
    for (const name of ['from', 'to']) mkdirSync(join(directory, name));
    writeFileSync(join(directory, 'from', 'large'), Buffer.alloc(4 << 20));
    writeFileSync(join(directory, 'from', 'small'), 'row');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  for (const changes of [false, true]) {
    it(`is ${changes ? 'torn if a file changes that tar is not reading' : 'good if nothing changes'}, and can be restored`, async () => {
      const packed = tarArchives.packLive(join(directory, 'from'));
      const startMs = Date.now();
      // tar blocks within the large file until the stream is read.
      await once(packed, 'readable');
      await until('file times have advanced', () => Date.now() > startMs + CLOCK_TICK_MS);
      if (changes) appendFileSync(join(directory, 'from', 'small'), 'another row');
      let isTorn = false;
      const bytes = await buffer(withTornCheck(packed, () => void (isTorn = true)));
      assert.equal(isTorn, changes);
      const filling = tarArchives.fill(join(directory, 'to'), () => undefined);
      await filling.add(bytes);
      assert.ok((await filling.finish()).ok);
      assert.deepEqual(readdirSync(join(directory, 'to')), ['large', 'small']);
    });
  }
});
