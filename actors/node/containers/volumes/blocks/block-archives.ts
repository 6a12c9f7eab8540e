// Adapter: scans and fills volumes through the process of `main.ts`, and keeps the indexes of scheduled backups.
//
//   CLAIM/ID    the index at the end of the stream with that id
//   work-…/     the indexes of a scan that is running

import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, open, readdir, rename, rm, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { packageProgram, runProgram, SkeinError, unwrap } from '../../../../../runtime/index.ts';
import { spawnUnprotected } from '../../../../objects/containers/processes/peer-protection.ts';
import { spool } from '../disk/spool.ts';
import type { BlockArchives, IndexNames, PassOutcome, VolumeScan } from '../volume-archives.ts';
import type { BlocksTask } from './main.ts';

const PROGRAM = 'dist/program/volume-blocks.js';
/** For flushing or measuring a whole volume. */
const DISK_TIMEOUT_MS = 1_800_000;
/** A chain lasts a week, so an older index is never a parent. */
const INDEX_TTL_MS = 8 * 86_400_000;
/** Pods are evicted when less than this share of the disk is free. */
const RESERVED_SHARE = 0.1;
const STDERR_LIMIT = 4_096;

interface Started {
  readonly child: ChildProcessWithoutNullStreams;
  /** Resolves with its standard error. */
  readonly ended: Promise<string>;
}

function start(task: BlocksTask): Started {
  const env = {
    PATH: process.env['PATH'],
    LC_ALL: 'C',
    NODE_OPTIONS: '--no-warnings --max-semi-space-size=4',
  };
  const child = spawnUnprotected(() =>
    spawn(process.execPath, [packageProgram(PROGRAM), JSON.stringify(task)], {
      detached: true,
      env,
    }),
  );
  let report = '';
  child.stderr.on(
    'data',
    (chunk: Buffer) => (report = (report + chunk.toString()).slice(0, STDERR_LIMIT)),
  );
  const ended = new Promise<string>((resolve, reject) => {
    child.once('error', reject).once('close', (code, signal) => {
      if (code === 0) resolve(report);
      else
        reject(
          new SkeinError(
            'unavailable',
            report.replaceAll(/\/proc\/\d+\/fd\/\d+\//g, '') ||
              `the reader of the volume ended with ${signal ?? code}`,
          ),
        );
    });
  });
  // A caller that has stopped reading does not wait for the end.
  ended.catch(() => undefined);
  return { child, ended };
}

async function fill(root: string, changes: AsyncIterable<Uint8Array>): Promise<void> {
  const { child, ended } = start({ type: 'fill', root });
  // The process reports a stream that has ended early, and its own failure explains a broken pipe.
  await pipeline(changes, child.stdin).catch(() => undefined);
  await ended;
}

async function usedBytes(root: string): Promise<number> {
  // du fails if a file vanishes, and still prints the sum.
  const script = 'cd "$0" && { du -skx . 2>/dev/null; true; }';
  const used = await runProgram('sh', ['-c', script, root], { timeoutMs: DISK_TIMEOUT_MS });
  return 1_024 * (Number.parseInt(unwrap(used), 10) || 0);
}

async function removeStale(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    const path = join(directory, name);
    const found = await stat(path).catch(() => undefined);
    if (found !== undefined && Date.now() - found.mtimeMs > INDEX_TTL_MS)
      await rm(path, { recursive: true, force: true });
  }
}

/** The index is on the disk before its backup is complete, because a truncated one would corrupt the next backup. */
async function keepIndex(index: string, folder: string, { id, parent }: IndexNames): Promise<void> {
  const file = await open(index, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
  await mkdir(folder, { recursive: true });
  await rename(index, join(folder, id));
  // The parent stays, since this backup may still fail.
  for (const name of await readdir(folder))
    if (name !== id && name !== parent) await rm(join(folder, name), { force: true });
}

async function openScan(
  directory: string,
  root: string,
  names: IndexNames | undefined,
): Promise<VolumeScan> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await removeStale(directory);
  const used = await usedBytes(root);
  const work = await mkdtemp(join(directory, 'work-'));
  const parent = names?.parent && join(directory, names.claim, names.parent);
  let index = parent !== undefined && existsSync(parent) ? parent : undefined;
  let passes = 0;
  let flushedMs = 0;

  async function* pass(newIndex: string): AsyncGenerator<Uint8Array, PassOutcome> {
    const { child, ended } = start({ type: 'pass', root, oldIndex: index, newIndex, flushedMs });
    try {
      yield* child.stdout;
      return JSON.parse(await ended) as PassOutcome;
    } finally {
      child.kill('SIGKILL');
    }
  }
  const nextIndex = (): string => join(work, String(passes % 2));
  const accept = (): void => {
    index = nextIndex();
    passes++;
  };
  return {
    isIncremental: index !== undefined,
    usedBytes: used,
    livePass: async function* () {
      const startMs = Date.now();
      unwrap(await runProgram('sync', ['-f', root], { timeoutMs: DISK_TIMEOUT_MS }));
      flushedMs = startMs;
      const outcome = yield* pass(nextIndex());
      accept();
      return outcome;
    },
    frozenPass: async (freeze) => {
      const changes = await spool(async function* () {
        const thaw = await freeze();
        try {
          yield* pass(nextIndex());
        } finally {
          await thaw();
        }
      });
      accept();
      return changes;
    },
    keep: async () => names && keepIndex(index!, join(directory, names.claim), names),
    close: () => rm(work, { recursive: true, force: true }),
  };
}

async function spareBytes(directory: string, root: string): Promise<number | undefined> {
  const [own, volume, { bavail, blocks, bsize }] = await Promise.all([
    stat(dirname(directory)),
    stat(root),
    statfs(root),
  ]);
  return own.dev === volume.dev ? (bavail - RESERVED_SHARE * blocks) * bsize : undefined;
}

/** Undefined where the system has no /proc. `directory` holds the indexes. */
export const blockArchives = (directory: string): BlockArchives | undefined =>
  process.platform === 'linux'
    ? {
        scan: (root, names) => openScan(directory, root, names),
        spareBytes: (root) => spareBytes(directory, root),
        fill,
      }
    : undefined;
