// A claim moves between real peers while its pod writes.

import assert from 'node:assert/strict';
import { COUNTED_CLAIM, startCountingWriter, type CountingWriter } from './counting-writer.ts';
import type { Ran } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

describe('a volume with a writing pod', function () {
  let zone: SmallZone;
  let writer: CountingWriter | undefined;
  const skein = (line: string): Promise<Ran> => zone.skein('ada', line.split(' '));

  before(async () => {
    zone = createSmallZone();
    await zone.start('ada');
    writer = await startCountingWriter(zone, 'ada');
    await writer.check();
    await zone.start('bob');
  });
  after(async () => {
    await zone.end();
    writer?.remove();
  });

  it('is named in the forecast for its machine, and protect says what the cluster lacks', async () => {
    assert.match((await skein('why node/ada')).out, /claim default\/data-db-0 +loses all its data/);
    const { code, err } = await skein('protect default --survive zone');
    assert.equal(code, 1);
    assert.match(err, /there is no other zone[^]*skein token create --new-zone/);
  });

  it('moves to another machine under its name, and the old data stays', async () => {
    await insist(() => skein(`volumes move ${COUNTED_CLAIM} --to bob --dry-run`));
    const { code, out, err } = await skein(`volumes move ${COUNTED_CLAIM} --to bob`);
    assert.equal(code, 0, err);
    assert.match(
      out,
      /^data-db-0: 7\.\d+ MiB moved to a skein-local volume on bob; its pods were stopped for \d+ s/,
    );
    assert.equal(await writer!.check(), 'bob');
    assert.match(
      (await skein('volumes')).out,
      /data-db-0 +skein-local +bob [^]*data-db-0-old-\w+ +skein-local +ada /,
    );
  });

  it('leaves a machine that is drained with --move-volumes', async () => {
    const { code, err } = await skein('drain bob --move-volumes');
    assert.equal(code, 0, err);
    assert.equal(await writer!.check(), 'ada');
    // The second run is what an owner sees whose first one was killed.
    const [oldData] =
      /The old data stays until you run: skein delete pvc data-db-0-old-\w+ -n \w+\n/.exec(err)!;
    assert.ok((await skein('drain bob --move-volumes')).err.includes(oldData));
  });
});
