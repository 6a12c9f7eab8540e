// Fuzzes the parsers of tests/fuzz/targets.ts with Jazzer.js, which is libFuzzer guided by JavaScript coverage.
//
//   npm run fuzz -- [--seconds 600] [TARGET…]
//
// The corpus and any input that finds a fault stay in node_modules/.cache/fuzz. Add such an input to its target.

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { buildSync } from 'esbuild';
import { FUZZ_TARGETS } from '../dist/tests/fuzz/targets.js';
import { run, stop } from './commands.mjs';

/** Installed on first use, because it is large and has a native part. */
const JAZZER = '@jazzer.js/core@4.0.0';
const HEAP_MB = 256;
/** Instrumented code is some ten times slower. */
const INPUT_TIMEOUT_MS = 5_000;

const { values, positionals } = parseArgs({
  options: { seconds: { type: 'string', default: '600' } },
  allowPositionals: true,
});
const known = Object.keys(FUZZ_TARGETS);
const unknown = positionals.find((name) => !known.includes(name));
if (unknown !== undefined)
  stop(`there is no target ${unknown}: the targets are ${known.join(', ')}`);

const cache = resolve('node_modules', '.cache', 'fuzz');
const jazzer = join(cache, 'node_modules', '.bin', 'jazzer');
if (!existsSync(jazzer)) run('npm', ['install', '--no-audit', '--prefix', cache, JAZZER]);

/** @returns {string[]} the command that starts Node with a glibc that Jazzer can use, from conda-forge if need be */
function nodeCommand() {
  const glibc = process.report.getReport().header.glibcVersionRuntime;
  if (glibc === undefined || Number(glibc.split('.')[1]) >= 38) return [process.execPath];
  const prefix = join(cache, 'glibc');
  if (!existsSync(prefix)) {
    if (process.arch !== 'x64' || spawnSync('micromamba', ['--version']).status !== 0) {
      stop(
        `Jazzer needs glibc 2.38, and this is ${glibc}: use Debian 13, or install micromamba on x64`,
      );
    }
    const packages = ['sysroot_linux-64=2.39', 'libstdcxx', 'libgcc'];
    run('micromamba', ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', ...packages]);
  }
  const libraries = join(prefix, 'x86_64-conda-linux-gnu', 'sysroot', 'lib64');
  const path = `${libraries}:${join(prefix, 'lib')}`;
  return [join(libraries, 'ld-linux-x86-64.so.2'), '--library-path', path, process.execPath];
}
const [program, ...node] = nodeCommand();

/** @param {string} name @returns {boolean} true if the fuzzer found no fault */
function fuzz(name) {
  // Bundled as CommonJS, which Jazzer instruments on every version of Node, and outside node_modules, which it skips.
  const outfile = resolve('dist', 'fuzz', `${name}.cjs`);
  const contents = `import { FUZZ_TARGETS } from './dist/tests/fuzz/targets.js';
    export const fuzz = FUZZ_TARGETS.${name}.run;`;
  const stdin = { contents, resolveDir: process.cwd() };
  buildSync({
    stdin,
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    logLevel: 'error',
  });
  const corpus = join(cache, name);
  mkdirSync(corpus, { recursive: true });
  FUZZ_TARGETS[name]
    .inputs()
    .forEach((input, at) => writeFileSync(join(corpus, `start-${at}`), input));
  const own = ['--sync', `--timeout=${INPUT_TIMEOUT_MS}`, '--disable_bug_detectors=.*'];
  const limits = [`-max_total_time=${values.seconds}`, '-rss_limit_mb=1024', '-max_len=4096'];
  const output = [`-artifact_prefix=${corpus}-`, '-verbosity=0', '-print_final_stats=1'];
  const words = [
    `--max-old-space-size=${HEAP_MB}`,
    jazzer,
    outfile,
    corpus,
    ...own,
    '--',
    ...limits,
    ...output,
  ];
  console.log(`=== ${name}`);
  return spawnSync(program, [...node, ...words], { stdio: 'inherit' }).status === 0;
}

const failed = (positionals.length > 0 ? positionals : known).filter((name) => !fuzz(name));
if (failed.length > 0) stop(`faults were found in: ${failed.join(', ')}`);
