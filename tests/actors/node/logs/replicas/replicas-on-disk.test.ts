// Log replicas at another peer: complete, searchable with the same queries, and resumed wherever replication stopped.

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLogFile } from '../../../../../actors/node/containers/keeper/log-file.ts';
import type { LogFile } from '../../../../../actors/node/containers/keeper/log-file.ts';
import { archivePaths, logReplicaPaths } from '../../../../../actors/node/logs/archive-paths.ts';
import type { LiveLog } from '../../../../../actors/node/logs/archive-paths.ts';
import { compressArchive } from '../../../../../actors/node/logs/worker/compression.ts';
import { searchLogs } from '../../../../../actors/node/logs/worker/search.ts';
import { BATCH_BYTES } from '../../../../../actors/node/logs/replicas/replica-batch.ts';
import { openReplicationSession } from '../../../../../actors/node/logs/replicas/replica-session.ts';
import type { ReplicationSession } from '../../../../../actors/node/logs/replicas/replica-session.ts';
import { createDiskHeldReplicas } from '../../../../../actors/node/logs/replicas/disk/disk-held-replicas.ts';
import { createDiskOwnLogs } from '../../../../../actors/node/logs/replicas/disk/disk-own-logs.ts';
import type { HeldLogReplicas } from '../../../../../actors/node/logs/replicas/held-replicas.ts';
import type { FoundLine } from '../../../../../actors/node/logs/found-line.ts';
import type { PeerLogQuery } from '../../../../../actors/node/logs/peer-query.ts';
import type { PodRecord } from '../../../../../actors/node/logs/pod-record.ts';
import { handOverAll, handOverTo } from '../../../../../actors/objects/logs/log-inbox.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';

const SOURCE = 'peer-a';
const FILE_BYTES = 60_000;
const GIBIBYTE = 1024 ** 3;

const record = (uid: string, more: Partial<PodRecord> = {}): PodRecord => ({
  uid,
  what: 'logs',
  namespace: 'shop',
  namespaceUid: 'ns-1',
  name: `pod-${uid}`,
  labels: {},
  owners: [],
  ...more,
});

const QUESTION: PeerLogQuery = {
  what: 'logs',
  scope: [{ uid: 'ns-1' }],
  selector: [],
  contains: [],
  not: [],
  regexp: [],
  limit: 100_000,
  context: 0,
};

describe('log replicas at another peer', () => {
  let home: string;
  let away: string;
  let live: LiveLog[];
  let logs: LogFile[];
  let held: HeldLogReplicas;
  beforeEach(() => {
    [home, away] = ['home', 'away'].map((name) =>
      mkdtempSync(join(tmpdir(), `skein-copies-${name}-`)),
    ) as [string, string];
    for (const directory of [home, away]) {
      for (const path of Object.values(archivePaths(directory))) mkdirSync(path);
    }
    [live, logs] = [[], []];
    held = holder();
  });
  afterEach(() => {
    for (const log of logs) log.close();
    for (const directory of [home, away]) rmSync(directory, { recursive: true });
  });

  const holder = (budgetBytes = GIBIBYTE): HeldLogReplicas =>
    createDiskHeldReplicas({
      directory: away,
      budgetBytes,
      arrived: () => undefined,
      searchIn: async function* () {},
    });
  const letGo = (uid: string) =>
    handOverTo({ path: archivePaths(home).inbox, limitBytes: Infinity }, `${uid}_main_0`);
  const start = (
    uid: string,
    more: Partial<PodRecord> = {},
    logFileBytes = FILE_BYTES,
  ): ((text: string) => void) => {
    writeFileSync(join(archivePaths(home).pods, `${uid}.json`), JSON.stringify(record(uid, more)));
    const path = join(home, `${uid}.log`);
    live.push({ podUid: uid, container: 'main', attempt: 0, path });
    const log = openLogFile(path, { logFileBytes, logFiles: 3 }, letGo(uid));
    logs.push(log);
    return (text) => log.write('stdout', Buffer.from(`${text}\n`));
  };
  /** Its pod is gone: the archive has its log. */
  const end = (uid: string): void => {
    live = live.filter(({ podUid }) => podUid !== uid);
    handOverAll(join(home, `${uid}.log`), letGo(uid));
  };
  const packHome = (): void =>
    void compressArchive({ type: 'pack', directory: home, budgetBytes: GIBIBYTE, living: [] });
  const own = () => createDiskOwnLogs(home);
  const open = (at = held, took = (): void => undefined): Promise<ReplicationSession> =>
    openReplicationSession(
      {
        begin: () => at.begin(SOURCE, 'one', undefined),
        take: async (batch) => {
          const sizes = await at.take(SOURCE, await own().zip(batch));
          took();
          return sizes;
        },
      },
      own(),
      createSystemClock(),
      own().files(live),
    );
  const copyAll = async (session: ReplicationSession): Promise<void> => {
    while (await session.round(own().files(live)));
  };
  const copied = (asked: Partial<PeerLogQuery> = {}): readonly string[] => {
    const { place: directory } = logReplicaPaths(away, SOURCE);
    const question = { ...QUESTION, ...asked };
    const task = { type: 'search', directory, live: [], question, withinMs: 600_000 } as const;
    const lines = [...searchLogs(task)].filter((part): part is FoundLine => 'text' in part);
    return lines.map(({ text }) => text).toReversed();
  };
  const lines = (count: number, from = 0): readonly string[] =>
    Array.from({ length: count }, (_, i) => `line ${from + i}`);

  it('are advertised identically, whichever was written last', async () => {
    const words = new Set<string>();
    for (const peer of ['peer-a', 'peer-b']) await held.begin(peer, `node-of-${peer}`, undefined);
    for (const [atMs, peer] of ['peer-a', 'peer-b', 'peer-a'].entries()) {
      await held.take(
        peer,
        await own().zip({ parts: [], pods: [], atMs: atMs * 1_000, isAll: true }),
      );
      words.add(JSON.stringify(held.nodes()));
    }
    assert.equal(words.size, 1);
  });

  it('free the space of machines that are gone for others', async () => {
    const small = holder(9_000);
    const part = { log: 'a_main_0', number: 1, offset: 0, bytes: Buffer.alloc(2_500) };
    const [longAgoMs, nowMs] = [1_000, Date.now()];
    for (const [peer, atMs] of [['peer-a', longAgoMs] as const, ['peer-b', nowMs] as const]) {
      await small.begin(peer, peer, undefined);
      const batch = await own().zip({ parts: [part], pods: [], atMs, isAll: true });
      assert.deepEqual(await small.take(peer, batch), [2_500]);
    }
  });

  it('have each line once, while files are rotated and compressed on both sides', async () => {
    const write = start('a');
    let session = await open();
    for (let part = 0; part < 10; part++) {
      for (const line of lines(1_000, part * 1_000)) write(line);
      await copyAll(session);
      assert.deepEqual(copied(), lines((part + 1) * 1_000));
      if (part % 3 === 0) packHome();
      if (part % 4 === 1) {
        compressArchive({ type: 'pack', directory: away, budgetBytes: GIBIBYTE, living: [] });
      }
      // One of the two has restarted.
      if (part === 5) session = await open(holder());
    }
    end('a');
    for (const name of readdirSync(archivePaths(home).inbox)) session.arrived(name);
    await copyAll(session);
    await copyAll(session);
    assert.deepEqual(readdirSync(logReplicaPaths(away, SOURCE).growing), []);
    compressArchive({ type: 'pack', directory: away, budgetBytes: GIBIBYTE, living: [] });
    assert.deepEqual(copied(), lines(10_000));
    assert.deepEqual(copied({ scope: [{ uid: 'ns-2' }] }), []);
  });

  it('get what was written while their peer was down, also from compressed files', async () => {
    const write = start('a');
    for (const line of lines(500)) write(line);
    await copyAll(await open());
    for (const line of lines(6_000, 500)) write(line);
    end('a');
    packHome();
    start('b')('the next pod');
    await copyAll(await open());
    assert.deepEqual(copied({ pod: 'pod-a' }), lines(6_500));
    assert.deepEqual(copied({ pod: 'pod-b' }), ['the next pod']);
    const session = await open();
    assert.equal(await session.round(own().files(live)), false);
    assert.deepEqual(copied({ pod: 'pod-a' }), lines(6_500));
  });

  it('are sent in small batches, in which no pod waits for a chatty one', async () => {
    const [chatty, calm] = [start('chatty', {}, 1e9), start('calm')];
    const after: (readonly [calm: readonly string[], chattyBytes: number])[] = [];
    const session = await open(held, () => {
      const bytes = copied({ pod: 'pod-chatty' }).join('').length;
      after.push([copied({ pod: 'pod-calm' }), bytes]);
    });
    for (let i = 0; i < 300; i++) chatty('x'.repeat(16_000));
    calm('one word');
    await copyAll(session);
    const [first, second] = after;
    assert.deepEqual(first![0], ['one word']);
    assert.ok(first![1] > 0 && first![1] <= BATCH_BYTES && second![1] > first![1]);
    assert.equal(copied({ pod: 'pod-chatty' }).length, 300);
    // A part that is long enough can be compressed although its file still grows.
    assert.equal(readdirSync(logReplicaPaths(away, SOURCE).inbox).length, 2);
    await copyAll(await open(holder()));
    assert.equal(copied({ pod: 'pod-chatty' }).length, 300);
  });

  it('leave out pods whose logs must not leave their machine, and unknown pods', async () => {
    start('secret', { staysHere: true })('a password');
    const session = await open();
    start('new')('whose is it?');
    const path = join(archivePaths(home).pods, 'new.json');
    rmSync(path);
    assert.equal(await session.round(own().files(live)), false);
    assert.deepEqual(copied({ scope: 'all' }), []);
    writeFileSync(path, JSON.stringify(record('new')));
    await session.round(own().files(live));
    assert.deepEqual(copied({ scope: 'all' }), ['whose is it?']);
    assert.deepEqual(held.nodes(), { [SOURCE]: 'one' });
  });

  it('use no more than a third of the budget, and expire', async () => {
    const write = start('a');
    const tight = holder(3 * FILE_BYTES);
    const session = await open(tight);
    for (let i = 0; i < 5; i++) write('x'.repeat(16_000));
    await assert.rejects(copyAll(session), /no space is left for replicas/);
    rmSync(logReplicaPaths(away, SOURCE).place, { recursive: true });
    await copyAll(await open());
    end('a');
    await copyAll(await open());
    const budgetBytes = 3 * 4096;
    compressArchive({ type: 'pack', directory: away, budgetBytes, living: [] });
    const { packed, about, place } = logReplicaPaths(away, SOURCE);
    assert.ok(readdirSync(packed).length <= 1);
    compressArchive({ type: 'pack', directory: away, budgetBytes: 0, living: [] });
    assert.deepEqual(readdirSync(packed), []);
    // Its machine has been unreachable for a long time.
    utimesSync(about, 1, 1);
    compressArchive({ type: 'pack', directory: away, budgetBytes, living: [] });
    assert.equal(existsSync(place), false);
  });

  it('refuse an invalid batch, or one that names files outside their directory', async () => {
    await held.begin(SOURCE, 'one', undefined);
    await assert.rejects(held.take(SOURCE, Buffer.from('nonsense')), /invalid log batch/);
    const part = { log: '../../x_main_0', number: 1, offset: 0, bytes: Buffer.from('x') };
    const batch = await own().zip({ parts: [part], pods: [], atMs: 1, isAll: true });
    await assert.rejects(held.take(SOURCE, batch), /invalid log batch/);
  });
});
