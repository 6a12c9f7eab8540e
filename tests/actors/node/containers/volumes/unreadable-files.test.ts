// Reading a volume's files for a backup, on machines whose `tar` exits alike for changed and for unreadable files.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { tarArchives } from '../../../../../actors/node/containers/volumes/disk/volume-archive.ts';

describe('the files of a volume', () => {
  const { PATH = '' } = process.env;
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-unreadable-'));
    process.env['PATH'] = `${directory}:${PATH}`;
  });
  afterEach(() => {
    process.env['PATH'] = PATH;
    rmSync(directory, { recursive: true });
  });

  const packed = (complaint: string): Promise<Buffer> => {
    const program = `#!/bin/sh\necho files\necho "tar: ./a: ${complaint}" >&2\nexit 1\n`;
    writeFileSync(join(directory, 'tar'), program, { mode: 0o755 });
    return buffer(tarArchives.pack(directory));
  };

  it('may change while they are read', async () => {
    const expected = Buffer.from('files\n');
    assert.deepEqual(await packed('file changed as we read it'), expected);
  });

  it('fail the backup if one cannot be read', async () => {
    await assert.rejects(packed('Input/output error'), /tar exited with 1: .* Input\/output error/);
  });
});
