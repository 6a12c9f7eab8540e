// A device is formatted only if two checks find no signature. Scripts stand in for blkid and mkfs.

import { deepEqual } from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileSystemOn } from '../../../../../actors/node/containers/volumes/disk/device-format.ts';

const NOTHING = 'exit 2';
const EXT4 = 'echo USAGE=filesystem; echo TYPE=ext4';
const BROKEN = 'exit 4';

describe('a device', () => {
  const path = process.env['PATH'];
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-format-'));
    process.env['PATH'] = `${directory}:${path}`;
  });
  afterEach(() => {
    process.env['PATH'] = path;
    rmSync(directory, { recursive: true });
  });

  const cases = [
    {
      what: 'is formatted if both checks find nothing',
      ofDevice: NOTHING,
      ofCopy: NOTHING,
      isFormatted: true,
    },
    { what: 'is kept if it has a signature', ofDevice: EXT4, ofCopy: NOTHING, isFormatted: false },
    {
      what: 'is kept if only a copy of its start shows one',
      ofDevice: NOTHING,
      ofCopy: EXT4,
      isFormatted: false,
    },
    { what: 'is kept if the check fails', ofDevice: BROKEN, ofCopy: BROKEN, isFormatted: false },
  ];
  for (const { what, ofDevice, ofCopy, isFormatted } of cases) {
    it(what, async () => {
      const device = join(directory, 'device');
      const script = (name: string, body: string): void =>
        writeFileSync(join(directory, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 });
      writeFileSync(device, '');
      script('blkid', `case "$*" in */device) ${ofDevice};; *) ${ofCopy};; esac`);
      script('mkfs.ext4', `touch '${device}.formatted'`);
      await fileSystemOn(device, 'ext4');
      deepEqual(existsSync(`${device}.formatted`), isFormatted);
    });
  }
});
