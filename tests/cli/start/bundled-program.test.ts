// Loading the bundled program, with and without the build's V8 code cache.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { commands } from '../../../cli/command-table.ts';
import type { Command } from '../../../cli/shell/command.ts';
import { commands as frequentCommands } from '../../../cli/frequent-commands.ts';
import { MALLOC_SETTINGS } from '../../../cli/start/allocator.ts';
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
      const { commands, host } = scripts.exportsOf('skein');
      commands();
      host();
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

  it('runs the frequent commands from a small script, with the same help', async () => {
    const wordOf = ({ name }: Command): string => name.split(' ')[0]!;
    const words = new Set(frequentCommands.map(wordOf));
    const namesOf = (all: readonly Command[]): string[] => all.map(({ name }) => name).sort();
    deepEqual(namesOf(frequentCommands), namesOf(commands.filter((one) => words.has(wordOf(one)))));
    ok(
      statSync(join(folder, 'client.script')).size < 400_000,
      'a frequent command imports too much',
    );
    const skein = (...line: string[]): ReturnType<typeof run> =>
      run(process.execPath, [join(folder, 'skein.js'), ...line]);
    const { out } = await skein('help', 'get');
    rmSync(join(folder, 'skein.script'));
    equal((await skein('get', '--help')).out, out);
  });

  it('gives a service the settings of malloc that a peer would start again for', () => {
    const settings = Object.entries(MALLOC_SETTINGS).map((pair) => pair.join('='));
    ok(
      readFileSync('examples/skein.service', 'utf8').includes(
        `Environment=${settings.join(' ')}\n`,
      ),
    );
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
    const ran = await run(process.execPath, [join(folder, 'skein.js'), 'help']);
    match(ran.out, /skein/, ran.err);
  });
});
