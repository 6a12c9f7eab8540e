// On native Windows, whatever needs a peer, SSH or a build names WSL. Only the platform's name is imitated.

import assert from 'node:assert/strict';
import { run } from '../e2e/cluster.ts';
import { PROGRAM } from '../program.ts';

const AS_WINDOWS = `--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'win32'})`;

describe('native Windows', () => {
  const lines: Readonly<Record<string, readonly string[]>> = {
    'npm start': ['scripts/setup.mjs'],
    'skein demo': [PROGRAM, 'demo'],
    'skein up': [PROGRAM, 'up'],
    'skein machines add': [PROGRAM, 'machines', 'add', 'root@127.0.0.1'],
  };
  for (const [name, words] of Object.entries(lines)) {
    it(`gets a message that names WSL from ${name}`, async () => {
      const { code, err } = await run(process.execPath, [AS_WINDOWS, ...words], {
        PATH: '/nonexistent',
      });
      assert.equal(code, 1, err);
      assert.match(err, /^skein: .* needs Linux or macOS\. On Windows, .* in WSL/);
    });
  }
});
