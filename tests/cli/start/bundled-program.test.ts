// Loading the bundled program, with and without the build's V8 code cache.

import { deepEqual, equal, match } from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { run, temporaryDirectory } from '../../e2e/cluster.ts';
import { PROGRAM } from '../../program.ts';

describe('the bundled program', () => {
  let folder = '';
  let remove = (): void => undefined;
  beforeEach(() => {
    const directory = temporaryDirectory();
    ({ remove } = directory);
    folder = join(directory.path, 'dist', 'program');
    cpSync(dirname(PROGRAM), folder, { recursive: true, filter: (path) => !path.endsWith('.map') });
    cpSync('package.json', join(directory.path, 'package.json'));
  });
  afterEach(() => remove());

  /** For each script that has run once all code of a peer is loaded: whether its compiled code was taken. */
  async function loaded(flags = ''): Promise<unknown> {
    const code = `
      import { scripts } from '${pathToFileURL(join(folder, 'scripts.js')).href}';
      const { commands, actors } = scripts.exportsOf('skein');
      commands();
      actors();
      const all = [...scripts.loaded].map(([name, { isFromCache }]) => [name, isFromCache]);
      console.log(JSON.stringify(Object.fromEntries(all)));`;
    const words = ['--input-type=module', '--eval', code];
    const ran = await run(process.execPath, words, { NODE_OPTIONS: flags });
    equal(ran.code, 0, ran.err);
    return JSON.parse(ran.out);
  }

  // A library that is listed here is used by some module at its top level: use it inside a function.
  it('takes the code that this Node has compiled, and loads no library before it is used', async () => {
    // Whoever built it may have had another Node, or other options.
    const compiled = await run(process.execPath, ['scripts/compile.mjs', folder], {
      NODE_OPTIONS: '',
    });
    equal(compiled.code, 0, compiled.err);
    deepEqual(await loaded(), { skein: true });
    // Whether V8 takes it with other options depends on its version.
    deepEqual(Object.keys((await loaded('--max-old-space-size=300')) as object), ['skein']);
  });

  it('recompiles if the code cache is damaged', async () => {
    const path = join(folder, 'skein.cache');
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.fill(0xff, bytes.length >> 1, (bytes.length >> 1) + 4_096));
    deepEqual(await loaded(), { skein: false });
  });

  it('runs where that code cannot be read', async () => {
    rmSync(join(folder, 'skein.cache'));
    mkdirSync(join(folder, 'skein.cache'));
    const ran = await run(process.execPath, [join(folder, 'skein.js'), '--version']);
    match(ran.out, /^skein \d/, ran.err);
  });
});
