// The cost of compressing and searching the logs of six kinds of programs. `--megabytes N`, by default 1024.

import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { parseArgs } from 'node:util';
import { archivePaths } from '../../actors/node/logs/archive-paths.ts';
import { compressArchive } from '../../actors/node/logs/worker/compression.ts';
import { searchLogs } from '../../actors/node/logs/worker/search.ts';
import type { PeerLogQuery } from '../../actors/node/logs/peer-query.ts';
import { NEEDLE, usualLog } from './logs/usual-logs.ts';

const { values } = parseArgs({ options: { megabytes: { type: 'string', default: '1024' } } });
const MIB = 1024 ** 2;
const FILE_BYTES = 10 * MIB;
const files = Math.ceil((Number(values.megabytes) * MIB) / FILE_BYTES);

const directory = mkdtempSync(join(tmpdir(), 'skein-logs-'));
const places = archivePaths(directory);
for (const path of Object.values(places)) mkdirSync(path);

/** Runs `work`, and returns its result with this process's CPU time. */
function measured<T>(work: () => T): { readonly seconds: number; readonly wall: number; of: T } {
  const [before, begun] = [process.cpuUsage(), performance.now()];
  const of = work();
  const { user, system } = process.cpuUsage(before);
  const round = (value: number): number => Math.round(value * 1_000) / 1_000;
  const wall = round((performance.now() - begun) / 1_000);
  return { seconds: round((user + system) / 1e6), wall, of };
}

const figures: Record<string, number> = {};
try {
  let rawBytes = 0;
  let packSeconds = 0;
  // In parts, so that the disk need not hold everything twice.
  for (let file = 0; file < files; file++) {
    const { bytes, endedMs } = usualLog(file, FILE_BYTES, file === Math.floor(files / 2));
    writeFileSync(join(places.inbox, `pod-${file}_main_0.000001.${endedMs}`), bytes);
    rawBytes += bytes.length;
    if (file % 10 !== 9 && file !== files - 1) continue;
    const task = { type: 'pack', directory, budgetBytes: Infinity, living: [] } as const;
    packSeconds += measured(() => compressArchive(task)).seconds;
  }
  const packedBytes = readdirSync(places.packed).reduce(
    (sum, name) => sum + statSync(join(places.packed, name)).size,
    0,
  );
  Object.assign(figures, {
    rawMegabytes: Math.round(rawBytes / 1e6),
    packedMegabytes: Math.round(packedBytes / 1e6),
    packSeconds,
  });
  const questions: Readonly<Record<string, Partial<PeerLogQuery>>> = {
    newest200: { contains: ['ERROR'], limit: 200 },
    newest200AnyCase: { contains: ['error'], limit: 200 },
    onceInAll: { contains: [NEEDLE] },
    nowhere: { contains: ['nowhere to be found'] },
    // With 4-grams that occur in every block, the Bloom filter can skip none.
    wholeRare: { contains: ['ERROR', ' 19999ms'] },
    wholeAnyCase: { contains: ['error', 'customer 77777 '] },
    wholeExpression: { regexp: ['Order \\d+ processed for customer 7777\\d in 1\\d\\d\\dms'] },
    newest1000: {},
  };
  for (const [name, asked] of Object.entries(questions)) {
    const usual = { scope: 'all', selector: [], contains: [], not: [], regexp: [] } as const;
    const question = { ...usual, what: 'logs', limit: 1_000, context: 0, ...asked } as PeerLogQuery;
    const task = { type: 'search', directory, live: [], question, withinMs: 600_000 } as const;
    const { seconds, wall, of } = measured(() => [...searchLogs(task)]);
    console.log(
      name.padEnd(18),
      `${of.length - 1} lines`.padEnd(12),
      `${seconds} s CPU, ${wall} s`,
    );
    figures[`${name}Seconds`] = seconds;
  }
  figures['residentMegabytes'] = Math.round(process.memoryUsage().rss / 1e6);
} finally {
  rmSync(directory, { recursive: true });
}
console.log(JSON.stringify(figures));
