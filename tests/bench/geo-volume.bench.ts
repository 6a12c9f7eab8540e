// The cost of a geo-replicated volume for PostgreSQL: pgbench with a snapshot every 10 s, beside a plain directory.
//
//   node dist/tests/bench/geo-volume.bench.js [--ways plain,geo] [--rounds 3] [--seconds 30] [--scale 20]
//
// Needs root, btrfs-progs and postgresql-15. The other ways change one setting of `geo`, and combine with `+`. Bytes
// are those of the whole disk under /var/tmp, so they mean something only on a quiet machine.

import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { createBtrfsStore } from '../../actors/node/storage/btrfs/btrfs-store.ts';
import { reservedBytes } from '../../actors/objects/storage/geo-volumes.ts';
import type { SnapshotStore } from '../../actors/objects/storage/snapshot-store.ts';
import { removeDirectory } from '../../actors/peer/host/host-removal.ts';
import { unwrap } from '../../runtime/index.ts';
import { median } from './consensus/contender.ts';

const { values: options } = parseArgs({
  options: {
    /** Also: nodatacow, zeroed, buffered, nodes-16k. */
    ways: { type: 'string', default: 'plain,geo' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '30' },
    scale: { type: 'string', default: '20' },
  },
});

const ID = 'bench';
const CLAIM_BYTES = Math.max(2, Number(options.scale) / 25) * 1024 ** 3;
const SNAPSHOT_INTERVAL_MS = 10_000;
const CLIENTS = [1, 8];
const AS_POSTGRES = 'setpriv --reuid postgres --regid postgres --clear-groups';

async function sh(script: string, cwd = '/'): Promise<string> {
  const PATH = `/usr/lib/postgresql/15/bin:${process.env['PATH']}`;
  const env = { PATH, PGHOST: join(cwd, 'run'), PGUSER: 'postgres' };
  return (await promisify(execFile)('sh', ['-ec', script], { cwd, env })).stdout.trim();
}

const disk = await sh('stat -c %Hd:%Ld /var/tmp');
const writtenBytes = (): number =>
  512 * Number(readFileSync(`/sys/dev/block/${disk}/stat`, 'utf8').trim().split(/\s+/)[6]);

/** The adapter keeps a file that exists, so a way can format its own. */
async function createVolume(top: string, settings: readonly string[]): Promise<SnapshotStore> {
  const store = createBtrfsStore({ files: top, mounts: join(top, 'mounts') });
  const [file, bytes] = [join(top, `${ID}.btrfs`), reservedBytes(CLAIM_BYTES)];
  const nodes = settings.find((one) => one.startsWith('nodes-'))?.slice('nodes-'.length);
  if (settings.includes('zeroed')) {
    await sh(`dd if=/dev/zero of=${file} bs=1M count=${bytes / 2 ** 20} oflag=direct conv=fsync`);
  }
  if (settings.includes('zeroed') || nodes !== undefined) {
    await sh(`fallocate -l ${bytes} ${file}; mkfs.btrfs -qK -m single -n ${nodes ?? '4k'} ${file}`);
  }
  unwrap(await store.create(ID, CLAIM_BYTES));
  unwrap(await store.createLive(ID, 0));
  if (settings.includes('nodatacow')) await sh(`chattr +C ${store.livePath(ID, 0)}`);
  if (settings.includes('buffered'))
    await sh(`losetup --direct-io=off $(losetup -nO NAME -j ${file})`);
  return store;
}

/** Keeps two snapshots, as a primary does. */
async function takeSnapshots(store: SnapshotStore, signal: AbortSignal): Promise<void> {
  for (let number = 0; !signal.aborted; number++) {
    unwrap(await store.takeSnapshot(ID, 0, `r-${number}`));
    if (number >= 2) unwrap(await store.removeSnapshot(ID, `r-${number - 2}`));
    await delay(SNAPSHOT_INTERVAL_MS, undefined, { signal }).catch(() => undefined);
  }
}

async function measure(way: string): Promise<Record<string, number>> {
  const top = mkdtempSync('/var/tmp/skein-bench-');
  chmodSync(top, 0o755);
  const ended = new AbortController();
  let data = join(top, 'plain');
  let snapshotting: Promise<void> | undefined;
  try {
    const store = way === 'plain' ? undefined : await createVolume(top, way.split('+'));
    if (store === undefined) mkdirSync(data);
    else data = store.livePath(ID, 0);
    await sh(
      `mkdir run; chown postgres run ${data}; ${AS_POSTGRES} initdb -N -A trust ${data}
       ${AS_POSTGRES} pg_ctl -sw -D ${data} -l run/log start -o "-k $PGHOST -h ''"
       pgbench -qi -s ${options.scale}; psql -qc checkpoint; sync -f ${data}`,
      top,
    );
    snapshotting = store && takeSnapshots(store, ended.signal);
    const figures: Record<string, number> = {};
    for (const clients of CLIENTS) {
      const before = writtenBytes();
      const report = await sh(`pgbench -n -c ${clients} -T ${options.seconds}`, top);
      await sh(`psql -qc checkpoint; sync -f ${data}`, top);
      const transactions = Number(/actually processed: (\d+)/.exec(report)![1]);
      figures[`tps${clients}`] = Number(/^tps = ([\d.]+)/m.exec(report)![1]);
      figures[`kibPerTransaction${clients}`] = (writtenBytes() - before) / 1_024 / transactions;
    }
    return figures;
  } finally {
    ended.abort();
    await snapshotting;
    await sh(`${AS_POSTGRES} pg_ctl -sw -D ${data} -m immediate stop || true`, top);
    await removeDirectory(top);
  }
}

const runs = new Map(options.ways.split(',').map((way) => [way, [] as Record<string, number>[]]));
const loadBefore = loadavg()[0];
// The ways take turns, so that a change of the machine's load affects them alike.
for (let round = 0; round < Number(options.rounds); round++) {
  for (const [way, done] of runs) {
    done.push(await measure(way));
    console.error(
      way,
      JSON.stringify(done.at(-1), (_, one) => Math.round(one) || one),
    );
  }
}
const medians = [...runs].map(([way, done]) => {
  const of = (name: string): number => Math.round(median(done.map((one) => one[name]!)));
  return [way, Object.fromEntries(Object.keys(done[0]!).map((name) => [name, of(name)]))];
});
console.log(JSON.stringify({ bench: 'geo-volume', loadBefore, ...Object.fromEntries(medians) }));
