// Runs a suite of tests/suites.ts, and ends with the slowest batches and one line of counts.
//
//   node scripts/test.mjs SUITE [PART…] [MOCHA'S FLAGS]     as in `npm run test:system -- acceptance --grep HTTPS`
//
// SUITE is `default`, `system` or `long`, or `quick`: the tests of `default` that are named after one source file.
// `long` continues with the files that have not passed on this build, and takes `--budget 50m` and `--fresh`.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseOptions, UsageError } from '../dist/tests/long-suite/options.js';
import { EXIT_CODES, exitCodeOf, formatProgress } from '../dist/tests/long-suite/progress.js';
import { resumeLongSuite } from '../dist/tests/long-suite/resume.js';
import { quickTests } from '../dist/tests/quick-tests.js';
import { batchesOf, PARTS } from '../dist/tests/suites.js';
import { stop } from './commands.mjs';

const mocha = createRequire(import.meta.url).resolve('mocha/bin/mocha.js');
const BACKGROUND_MOCHA = ['nice', process.execPath, mocha, '--timeout=20m'];

const [suite, ...args] = process.argv.slice(2);
const firstFlag = args.findIndex((arg) => arg.startsWith('-'));
const names = firstFlag < 0 ? args : args.slice(0, firstFlag);
const flags = args.slice(names.length);

const total = { passing: 0, failing: 0, pending: 0 };
/** The reports of failures, which are repeated together at the end. */
const failures = [];
/** @type {{ name: string, wallSeconds: number, cpuSeconds: number }[]} */
const costs = [];
const SLOWEST_BATCHES_LIMIT = 15;

/** Runs its arguments, then writes the CPU time of all descendants that were waited for to the file `$0`. */
const TIMED = '"$@"; status=$?; times > "$0"; exit $status';

/** @param {string} times the output of the shell's `times` @returns {number} the sum of its durations in seconds */
const sumTimes = (times) =>
  [...times.matchAll(/(\d+)m([\d.]+)/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  );

/** @param {{ wallSeconds: number, cpuSeconds: number }} cost @returns {string} */
const formatCost = ({ wallSeconds, cpuSeconds }) =>
  `${Math.round(wallSeconds)} s, CPU ${Math.round(cpuSeconds)} s`;

/** Runs one mocha process. Its output is printed when it has ended, so that outputs do not interleave. */
async function runBatch({ name, files }, mochaFlags = flags, isBackground = false) {
  const startMs = performance.now();
  const compiled = files.map((file) => `dist/${file.replace(/\.ts$/, '.js')}`);
  const reporter = `--reporter=${files.length === 1 ? 'spec' : 'dot'}`;
  // Output goes to a file, because a process that a test left behind would hold a pipe open.
  const directory = mkdtempSync(join(tmpdir(), 'skein-mocha-'));
  const log = openSync(join(directory, 'log'), 'a');
  const times = join(directory, 'times');
  const program = isBackground ? BACKGROUND_MOCHA : [process.execPath, mocha];
  const command = [...program, reporter, '--no-color', ...compiled, ...mochaFlags];
  const child = spawn('sh', ['-c', TIMED, times, ...command], { stdio: ['ignore', log, log] });
  closeSync(log);
  const [code] = await once(child, 'exit');
  const output = readFileSync(join(directory, 'log'), 'utf8');
  const cpuSeconds = existsSync(times) ? sumTimes(readFileSync(times, 'utf8')) : 0;
  rmSync(directory, { recursive: true });
  const summary = /^ {2}(\d+) passing.*\n(?: {2}(\d+) pending\n)?(?: {2}(\d+) failing\n)?/m.exec(
    output,
  );
  const [, passing = 0, pending = 0, failing = 0] = summary ?? [];
  const isFailed = code !== 0 || summary === null;
  const counts = {
    passing: Number(passing),
    pending: Number(pending),
    // A process that crashed counts as a failure too.
    failing: Math.max(Number(failing), Number(isFailed)),
  };
  for (const [kind, count] of Object.entries(counts)) total[kind] += count;
  const cost = { name, wallSeconds: (performance.now() - startMs) / 1_000, cpuSeconds };
  costs.push(cost);
  const heading = `=== ${name}: ${isFailed ? 'FAILED' : 'ok'} in ${formatCost(cost)}`;
  console.log(`${heading}\n${output.trimEnd()}\n`);
  if (isFailed) failures.push(`${heading}\n${output.slice(summary?.index)}`);
  return counts;
}

async function drain(queue, { isBackground }) {
  while (queue.length > 0) await runBatch(queue.shift(), flags, isBackground);
}

async function runParts(parts) {
  const running = [];
  for (const part of parts) {
    if (!part.runsBesidePrevious) await Promise.all(running);
    const queue = [...batchesOf(part)];
    running.push(...Array.from({ length: part.jobs }, () => drain(queue, part)));
  }
  await Promise.all(running);
}

function reportCosts() {
  const slowest = costs.toSorted((a, b) => b.wallSeconds - a.wallSeconds);
  const cpuSeconds = costs.reduce((sum, cost) => sum + cost.cpuSeconds, 0);
  console.log(
    `All batches: ${formatCost({ wallSeconds: process.uptime(), cpuSeconds })}. The slowest:`,
  );
  for (const cost of slowest.slice(0, SLOWEST_BATCHES_LIMIT)) {
    console.log(`  ${formatCost(cost).padEnd(20)}${cost.name}`);
  }
  console.log();
}

function askedParts() {
  const parts = PARTS.filter((part) => part.suite === suite);
  const known = parts.map(({ name }) => name);
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) stop(`there is no part ${unknown}: the parts are ${known.join(', ')}`);
  return parts.filter(({ name }) => names.length === 0 || names.includes(name));
}

function report() {
  reportCosts();
  for (const failure of failures) console.log(failure);
  console.log(`${total.passing} passed, ${total.failing} failed, ${total.pending} skipped`);
}

const hasPassed = () => total.failing === 0 && total.passing > 0;

/** @returns {Promise<number>} the exit code */
async function runLongSuite() {
  const parts = askedParts();
  const options = parseOptions(flags);
  const mochaFlags = [...options.mochaFlags, process.env.MOCHA_OPTIONS ?? ''].join(' ').trim();
  if (mochaFlags !== '') {
    if (options.isFresh || options.budgetMs !== undefined) {
      stop(`MOCHA_OPTIONS="${mochaFlags}" cannot be combined with --budget or --fresh: unset it`);
    }
    const note = `This run is not recorded, because mocha's flags may leave out tests: ${mochaFlags}`;
    console.log(`${note}\n`);
    await runParts(parts);
    report();
    console.log(note);
    return hasPassed() ? EXIT_CODES.skipped : EXIT_CODES.failed;
  }
  const progress = await resumeLongSuite(parts, options, (batch) => runBatch(batch, []));
  if (costs.length > 0) report();
  const partNames = parts.map(({ name }) => name);
  console.log(formatProgress(progress, partNames));
  return exitCodeOf(progress);
}

if (suite === 'long') {
  process.exitCode = await runLongSuite().catch((error) => {
    if (error instanceof UsageError) stop(error.message);
    throw error;
  });
} else {
  if (suite === 'quick') {
    flags.push('--parallel', '--jobs=2');
    await runBatch({ name: 'quick', files: quickTests().map((name) => `${name}.ts`) });
  } else {
    await runParts(askedParts());
  }
  report();
  process.exitCode = hasPassed() ? 0 : 1;
}
