// The files of volume replicas on a full disk.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, statfsSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resizeFile } from '../../../../../actors/node/storage/drbd/replica-files.ts';

describe('the files of volume replicas', () => {
  it('use no space on a disk that has too little', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-copy-files-'));
    try {
      const file = join(directory, 'copy');
      writeFileSync(file, 'data');
      const { blocks, bsize } = statfsSync(directory);
      const grown = await resizeFile(file, 2 * blocks * bsize);
      assert.match(grown.ok ? '' : grown.error.message, /lacks \d+ MiB for this replica/);
      assert.equal(statSync(file).size, 4);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
