// The code caches that the single executable writes. They are code, so nobody else may be able to change them.

import assert from 'node:assert/strict';
import { chmodSync, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { openMachineCaches } from '../../../cli/start/machine-caches.ts';
import { openScripts } from '../../../cli/start/scripts.ts';
import { temporaryDirectory } from '../../e2e/cluster.ts';

describe("a machine's code caches", () => {
  const given = process.env['XDG_CACHE_HOME'];
  let home = '';
  let folder = '';
  let remove = (): void => undefined;
  beforeEach(() => {
    ({ path: home, remove } = temporaryDirectory());
    folder = join(home, 'skein/code');
    process.env['XDG_CACHE_HOME'] = home;
  });
  afterEach(() => {
    if (given === undefined) delete process.env['XDG_CACHE_HOME'];
    else process.env['XDG_CACHE_HOME'] = given;
    remove();
  });

  /** Starts a script that exports the value. Returns what it exports, and whether it came from the cache. */
  function start(value: number): readonly unknown[] {
    writeFileSync(join(home, 'one.script'), `(function (module) { module.exports = [${value}]; })`);
    const scripts = openScripts(pathToFileURL(`${home}/`), openMachineCaches());
    return [...(scripts.exportsOf('one') as number[]), scripts.loaded.get('one')!.isFromCache];
  }

  it('are written by the first start of each build, and used by the next', () => {
    assert.deepEqual([1, 1, 2, 2].map(start), [
      [1, false],
      [1, true],
      [2, false],
      [2, true],
    ]);
  });

  it('are replaced if they are damaged', () => {
    start(3);
    writeFileSync(join(folder, readdirSync(folder)[0]!), 'cut off');
    assert.deepEqual([3, 3].map(start), [
      [3, false],
      [3, true],
    ]);
  });

  it('are not used if other users can write to their folder', () => {
    start(4);
    chmodSync(folder, 0o777);
    assert.deepEqual(start(4), [4, false]);
  });

  it('stay only for the last three builds', () => {
    const caches = openMachineCaches()!;
    for (const [seconds, variant] of ['a', 'b', 'c', 'd'].entries()) {
      caches.write!('one', variant, Buffer.from('code'));
      utimesSync(join(folder, `one.${variant}`), seconds, seconds);
    }
    assert.deepEqual(readdirSync(folder), ['one.b', 'one.c', 'one.d']);
  });
});
