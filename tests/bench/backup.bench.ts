// Backups of a directory as change streams, beside restic: sizes, times, the pause of PostgreSQL, and memory.
//
//   node dist/tests/bench/backup.bench.js [--cases postgres,files,large] [--scale 70] [--rounds 5] [--gib 10]
//
// The passes, the compression and the encryption are those of a peer. SIGSTOP stands in for the cgroup freezer. Needs
// root, PostgreSQL and restic.

import { execFileSync, spawn } from 'node:child_process';
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { randomBytes } from 'node:crypto';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { lockFor, sealVolume } from '../../actors/index.ts';
import { textOf } from '../../actors/node/containers/cri/fence/pod-processes.ts';
import { blockArchives } from '../../actors/node/containers/volumes/blocks/block-archives.ts';
import {
  headerFrame,
  summaryFrame,
  type ChangesSummary,
} from '../../actors/objects/storage/change-stream.ts';
import { readConsistently } from '../../actors/resources/backup/consistent-reading.ts';
import { createSystemClock } from '../../runtime/index.ts';

const { values } = parseArgs({
  options: {
    cases: { type: 'string', default: 'postgres,files,large' },
    scale: { type: 'string', default: '70' },
    rounds: { type: 'string', default: '5' },
    gib: { type: 'string', default: '10' },
  },
});
const FILES = 500_000;
const MIB = 1 << 20;

const directory = mkdtempSync(join(tmpdir(), 'skein-bench-backup-'));
const blocks = blockArchives(join(directory, 'indexes'))!;
const seal = {
  label: { cluster: '', zone: '', createdAt: '', revision: 0 },
  lock: await lockFor('a passphrase for tests'),
};
const env = {
  ...process.env,
  RESTIC_PASSWORD: 'secret',
  RESTIC_CACHE_DIR: join(directory, 'cache'),
  PGHOST: directory,
};
const shell = (script: string): string =>
  execFileSync('sh', ['-ec', script], { cwd: directory, env, encoding: 'utf8', stdio: 'pipe' });
const childrenOf = (pid: number | string): readonly string[] =>
  textOf(`/proc/${pid}/task/${pid}/children`).split(' ').filter(Boolean);

/** Prints a row of the table. `work` resolves with the stored bytes, and with a remark. */
async function measure(
  name: string,
  work: () => Promise<readonly [number, string]>,
): Promise<void> {
  let peakKib = 0;
  const sampler = setInterval(() => {
    for (const pid of childrenOf(process.pid).filter((one) =>
      /volume-blocks|^restic/.test(textOf(`/proc/${one}/cmdline`)),
    ))
      peakKib = Math.max(
        peakKib,
        Number(/VmHWM:\s+(\d+)/.exec(textOf(`/proc/${pid}/status`))?.[1] ?? 0),
      );
  }, 20);
  const startMs = performance.now();
  const [bytes, remark] = await work().finally(() => clearInterval(sampler));
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1);
  console.log(
    `| ${name} | ${(bytes / MIB).toFixed(3)} MiB | ${seconds} s | ${Math.round(peakKib / 1_024)} MiB | ${remark} | ${loadavg()[0]!.toFixed(1)} |`,
  );
}

const chainLengths = new Map<string, number>();

function withSkein(
  name: string,
  volume: string,
  writers: () => readonly string[] = () => [],
): Promise<void> {
  const count = chainLengths.get(volume) ?? 0;
  chainLengths.set(volume, count + 1);
  const freeze = async (): Promise<() => Promise<void>> => {
    const pids = writers().map(Number);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    return async () => pids.forEach((pid) => process.kill(pid, 'SIGCONT'));
  };
  return measure(`${name}, Skein`, async () => {
    const names = {
      claim: volume,
      id: String(count),
      parent: count === 0 ? undefined : String(count - 1),
    };
    const scan = await blocks.scan(join(directory, volume), names);
    let summary: ChangesSummary | undefined;
    async function* stream(): AsyncGenerator<Uint8Array> {
      yield headerFrame({ ...names, usedBytes: scan.usedBytes });
      summary = yield* readConsistently(scan, {
        maxPauseMs: 60_000,
        mustFreeze: false,
        freeze,
        clock: createSystemClock(),
      });
      yield summaryFrame(summary);
    }
    let bytes = 0;
    for await (const chunk of sealVolume(seal, { namespace: '', claim: '' }, stream()))
      bytes += chunk.length;
    await scan.keep();
    await scan.close();
    return [bytes, summary?.pauseMs === undefined ? 'no pause' : `pause of ${summary.pauseMs} ms`];
  });
}

const withRestic = (name: string, volume: string): Promise<void> =>
  measure(`${name}, restic`, async () => {
    const size = (): number => Number.parseInt(shell('du -sb repository'), 10);
    const before = size();
    await new Promise((resolve) =>
      spawn('restic', ['-q', '-r', 'repository', 'backup', volume], {
        cwd: directory,
        env,
        stdio: 'ignore',
      }).once('exit', resolve),
    );
    return [size() - before, ''];
  });

async function firstAndUnchanged(name: string, volume: string): Promise<void> {
  // Files that have just been written would be read twice.
  await pause(2_100);
  for (const backup of ['first', 'unchanged']) {
    await withSkein(`${name}, ${backup}`, volume);
    await withRestic(`${name}, ${backup}`, volume);
  }
}

async function postgres(): Promise<void> {
  const asPostgres = (script: string): string =>
    shell(
      `runuser -u postgres -- sh -ec 'PATH=$(echo /usr/lib/postgresql/*/bin):$PATH; ${script}'`,
    );
  const start = `pg_ctl -D postgres -l log -o "-k ${directory} -h \\"\\" -c max_wal_size=64MB" start`;
  shell('chmod 777 .');
  asPostgres(
    `initdb -D postgres; ${start}; pgbench -iq -s ${values.scale}; pg_ctl -D postgres stop`,
  );
  await firstAndUnchanged(
    `PostgreSQL of ${shell('du -sm postgres | cut -f 1').trim()} MiB`,
    'postgres',
  );
  asPostgres(
    `${start}; (pgbench -R 50 -T 3600 & while psql -c checkpoint; do sleep 1; done) > /dev/null 2>&1 &`,
  );
  const [postmaster = ''] = readFileSync(join(directory, 'postgres/postmaster.pid'), 'utf8').split(
    '\n',
  );
  try {
    for (let round = 0; round < Number(values.rounds); round++) {
      await pause(3_000);
      await withSkein('50 transactions a second', 'postgres', () => [
        postmaster,
        ...childrenOf(postmaster),
      ]);
    }
    await withRestic('all of those transactions, not consistent', 'postgres');
  } finally {
    asPostgres('pg_ctl -D postgres -m immediate stop');
  }
}

async function files(): Promise<void> {
  for (let index = 0; index < FILES; index++) {
    const folder = join(directory, 'files', String(Math.floor(index / 1_000)));
    if (index % 1_000 === 0) mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, String(index)), randomBytes(100));
  }
  await firstAndUnchanged(`${FILES} files`, 'files');
}

async function large(): Promise<void> {
  mkdirSync(join(directory, 'large'));
  const file = openSync(join(directory, 'large/file'), 'w');
  // Each block differs, and compresses well, so that the run measures memory and not deflate.
  const chunk = Buffer.alloc(MIB);
  for (let count = 0; count < Number(values.gib) * 1_024; count++) {
    for (let at = 0; at < MIB; at += 16_384) chunk.writeDoubleLE(count * MIB + at + 1, at);
    writeSync(file, chunk);
  }
  closeSync(file);
  await firstAndUnchanged(`one file of ${values.gib} GiB`, 'large');
}

try {
  shell('restic -q -r repository init');
  console.log(
    '| backup | stored | time | memory of the reader | | load |\n|---|---|---|---|---|---|',
  );
  for (const [name, run] of Object.entries({ postgres, files, large }))
    if (values.cases.split(',').includes(name)) await run();
} finally {
  execFileSync('rm', ['-rf', directory]);
}
