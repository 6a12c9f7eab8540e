// Whether a peer takes its stop for a shutdown of the machine, by what systemctl prints.

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isShuttingDown } from '../../../../actors/peer/host/system-shutdown.ts';

describe('the shutdown of a machine', () => {
  it('is only assumed in the state `stopping`, and not without systemd', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-systemctl-'));
    const path = process.env['PATH'];
    process.env['PATH'] = directory;
    try {
      assert.equal(await isShuttingDown(), false);
      for (const state of ['degraded', 'stopping']) {
        writeFileSync(join(directory, 'systemctl'), `#!/bin/sh\necho ${state}; exit 1\n`, {
          mode: 0o755,
        });
        assert.equal(await isShuttingDown(), state === 'stopping');
      }
    } finally {
      process.env['PATH'] = path;
      rmSync(directory, { recursive: true });
    }
  });
});
