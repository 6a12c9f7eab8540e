// Runs a suite of tests/suites.ts, and ends with the slowest batches and one line of counts.
//
//   node scripts/test.mjs SUITE [PART…] [MOCHA'S FLAGS]     as in `npm run test:system -- acceptance --grep HTTPS`
//
// SUITE is `default`, `system` or `long`, or `quick`: the tests of `default` that are named after one source file.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quickTests } from '../dist/tests/quick-tests.js';
import { batchesOf, PARTS } from '../dist/tests/suites.js';
import { stop } from './commands.mjs';

const mocha = createRequire(import.meta.url).resolve('mocha/bin/mocha.js');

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
async function runBatch({ name, files }) {
  const startMs = performance.now();
  const compiled = files.map((file) => `dist/${file.replace(/\.ts$/, '.js')}`);
  const reporter = `--reporter=${files.length === 1 ? 'spec' : 'dot'}`;
  // Output goes to a file, because a process that a test left behind would hold a pipe open.
  const directory = mkdtempSync(join(tmpdir(), 'skein-mocha-'));
  const log = openSync(join(directory, 'log'), 'a');
  const times = join(directory, 'times');
  const command = [process.execPath, mocha, reporter, '--no-color', ...compiled, ...flags];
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
  total.passing += Number(passing);
  total.pending += Number(pending);
  // A process that crashed counts as a failure too.
  total.failing += Math.max(Number(failing), Number(isFailed));
  const cost = { name, wallSeconds: (performance.now() - startMs) / 1_000, cpuSeconds };
  costs.push(cost);
  const heading = `=== ${name}: ${isFailed ? 'FAILED' : 'ok'} in ${formatCost(cost)}`;
  console.log(`${heading}\n${output.trimEnd()}\n`);
  if (isFailed) failures.push(`${heading}\n${output.slice(summary?.index)}`);
}

async function drain(queue) {
  while (queue.length > 0) await runBatch(queue.shift());
}

async function runParts(parts) {
  const running = [];
  for (const part of parts) {
    if (!part.runsBesidePrevious) await Promise.all(running);
    const queue = [...batchesOf(part)];
    running.push(...Array.from({ length: part.jobs }, () => drain(queue)));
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

if (suite === 'quick') {
  flags.push('--parallel', '--jobs=2');
  await runBatch({ name: 'quick', files: quickTests().map((name) => `${name}.ts`) });
} else {
  await runParts(askedParts());
}
reportCosts();
for (const failure of failures) console.log(failure);
console.log(`${total.passing} passed, ${total.failing} failed, ${total.pending} skipped`);
process.exitCode = total.failing === 0 && total.passing > 0 ? 0 : 1;
