// The main benchmarks, compared with current rivals: one table after about 15 minutes.
//
//   npm run bench [-- --only consensus,api]
//
// The first run builds etcd and Kubernetes, which needs Go. Run nothing else meanwhile.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { cpus, loadavg, totalmem } from 'node:os';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { PARTS, type Part, type Told } from './overview/parts.ts';
import type { Row } from './overview/row.ts';
import { lossesOf, tableOf, type Release } from './overview/table.ts';

const { values: options } = parseArgs({ options: { only: { type: 'string' } } });
const chosen = options.only?.split(',');
const unknown = chosen?.find((name) => !PARTS.some((part) => part.name === name));
if (unknown !== undefined) {
  const names = PARTS.map(({ name }) => name).join(', ');
  throw new Error(`there is no part "${unknown}": choose among ${names}`);
}

async function run({ name, words, rows }: Part): Promise<readonly Row[]> {
  process.stderr.write(`\n${name} ${words.join(' ')}\n`);
  const path = fileURLToPath(new URL(`${name}.bench.js`, import.meta.url));
  const child = spawn(process.execPath, [path, ...words], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [said, [code]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  const last = said.trimEnd().split('\n').at(-1) ?? '';
  if (code !== 0 || !last.startsWith('{')) {
    process.stderr.write(`${name} has no result: it ended with code ${code}\n`);
    return [];
  }
  return rows(JSON.parse(last) as Told);
}

const last = JSON.parse(readFileSync('tests/bench/overview/last-release.json', 'utf8')) as Release;
const loadBefore = loadavg()[0]!.toFixed(1);
const all: Row[] = [];
for (const part of PARTS) {
  if (chosen === undefined || chosen.includes(part.name)) all.push(...(await run(part)));
}
const [processor] = cpus();
const memoryGb = Math.round(totalmem() / 2 ** 30);
const day = new Date().toISOString().slice(0, 10);
console.log(
  `${day}: ${cpus().length} cores of ${processor?.model.trim()}, ${memoryGb} GB, Node ${process.versions.node}, load ${loadBefore} before\n`,
);
console.log(tableOf(all, last));
const losses = lossesOf(all, last);
if (losses.length > 0) console.log(`\nWorse than in ${last.version}:\n${losses.join('\n')}`);
