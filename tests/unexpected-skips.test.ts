// Plain mocha, with the project's .mocharc.json, on a test file that skips.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run, temporaryDirectory, type Ran } from './e2e/cluster.ts';

const SKIP_BECAUSE = new URL('./skip-because.js', import.meta.url).href;

async function runMocha(ci: string, tests: string): Promise<Ran> {
  const { path, remove } = temporaryDirectory();
  const file = join(path, 'skipping.mjs');
  writeFileSync(file, `import { skipBecause } from '${SKIP_BECAUSE}';\n${tests}`);
  try {
    return await run(process.execPath, ['node_modules/mocha/bin/mocha.js', file], { CI: ci });
  } finally {
    remove();
  }
}

const SKIPS = `
  describe('hooked', () => {
    before(function () { skipBecause(this, 'haproxy', 'not installed'); });
    describe('nested', () => it('a', () => {}));
  });
  describe('allowed', () => {
    before(function () { skipBecause(this, 'cases', 'no folder'); });
    it('b', () => {});
  });
  it('c', function () { skipBecause(this, 'root', 'a user'); });
  it('d');`;

describe('skipped tests', () => {
  it('fail the run in CI, but for those on the list', async () => {
    const { code, out } = await runMocha('true', SKIPS);
    assert.equal(code, 1, out);
    assert.match(out, /^hooked nested a: no haproxy here: not installed$/m);
    assert.match(out, /^c: no root here: a user$/m);
    assert.match(out, /^d: skipped without `skipBecause`$/m);
    assert.doesNotMatch(out, /allowed b/);
  });

  it('do not fail the run elsewhere', async () => {
    const { code, out } = await runMocha('', SKIPS);
    assert.equal(code, 0, out);
  });
});
