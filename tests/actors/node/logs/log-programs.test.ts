// The log worker, which compresses and searches logs: its exit affects only the current caller, and it yields to other
// work.

import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FoundLine } from '../../../../actors/node/logs/found-line.ts';
import { searchLogs } from '../../../../actors/node/logs/worker/search.ts';
import { inboxOf, openDiskLogArchive } from '../../../../actors/node/logs/disk-log-archive.ts';
import type { LogArchive } from '../../../../actors/node/logs/log-archive.ts';
import type { PeerLogQuery } from '../../../../actors/node/logs/peer-query.ts';
import { handOverAll, handOverTo, noteLoss } from '../../../../actors/objects/logs/log-inbox.ts';
import { createSystemClock, packageProgram } from '../../../../runtime/index.ts';
import { HANG_MS } from '../../../timeouts.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
// It is bundled, and must be as new as what starts it.
import '../../../program.ts';
import { until } from '../../../until.ts';

const QUESTION: PeerLogQuery = {
  what: 'logs',
  scope: 'all',
  selector: [],
  contains: [],
  not: [],
  regexp: [],
  limit: 100,
  context: 0,
};

describe('the log worker', () => {
  let directory: string;
  let archive: LogArchive;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-logs-'));
    const log = createRingLogger(createSystemClock());
    archive = openDiskLogArchive({ directory, budgetBytes: 1e9, log });
  });
  afterEach(() => {
    archive.close();
    rmSync(directory, { recursive: true });
  });

  const arrive = (text: string): void => {
    const name = 'uid_main_0.000001.1767225600000';
    const line = `2026-01-01T00:00:00.000000000Z stdout F ${text}\n`;
    writeFileSync(join(directory, 'inbox', name), line);
  };
  const found = async (question = QUESTION): Promise<readonly string[]> => {
    const parts: unknown[] = [];
    for await (const part of archive.search(question, [])) parts.push(part);
    return parts.slice(0, -1).map((part) => (part as FoundLine).text);
  };
  /** The programs that this process has started. */
  const programs = (): readonly number[] =>
    execFileSync('ps', ['-A', '-o', 'pid=,ppid=,args='], { encoding: 'utf8' })
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter(
        ([, parent, ...words]) =>
          Number(parent) === process.pid && words.join(' ').includes('archivist'),
      )
      .map(([pid]) => Number(pid));

  it('searches the inbox and the compressed files', async () => {
    arrive('a line\u2028of \u001b[31mcolours');
    assert.equal(await archive.waitingBytes(), 65);
    assert.deepEqual(await found(), ['a line\u2028of \u001b[31mcolours']);
    assert.equal((await archive.pack([])).packed, 1);
    assert.deepEqual(readdirSync(join(directory, 'inbox')), []);
    assert.deepEqual(await found(), ['a line\u2028of \u001b[31mcolours']);
  });

  it('deletes the older half when the disk is short, and keeps logs that are too small to help', async () => {
    arrive('a line');
    assert.equal(await archive.shrink(), 0);
    const older = join(directory, 'packed', 'uid_main_0.000000.1.1.gz');
    const size = 100 * 1024 ** 2;
    writeFileSync(older, '');
    truncateSync(older, size);
    assert.equal(await archive.shrink(), size);
    assert.deepEqual(readdirSync(join(directory, 'packed')), []);
    assert.equal(readdirSync(join(directory, 'inbox')).length, 1, 'packing would take room');
    assert.deepEqual(await found(), ['a line']);
  });

  it('loses nothing when two peers in a row are killed while it compresses', async () => {
    const packed = join(directory, 'packed');
    const lines = Array.from(
      { length: 300_000 },
      (_, i) =>
        `2026-01-01T00:00:00.000${String(i).padStart(6, '0')}Z stdout F line ${i} ${'x'.repeat(60)}\n`,
    );
    writeFileSync(join(directory, 'inbox', 'uid_main_0.000001.1767225600000'), lines.join(''));
    const parts = (): readonly number[] =>
      readdirSync(packed)
        .filter((name) => name.startsWith('.'))
        .map((name) => statSync(join(packed, name), { throwIfNoEntry: false })?.ino ?? 0);
    /** Stopped in the middle of its work, unless it is too quick for that. */
    const atWork = async (): Promise<ChildProcess> => {
      const before = new Set(parts());
      const stdio = ['pipe', 'ignore', 'ignore'] as const;
      const child = spawn(process.execPath, [packageProgram('dist/program/archivist.js')], {
        stdio: [...stdio],
      });
      const task = { type: 'pack', directory, budgetBytes: 1e9, living: [] };
      child.stdin.end(`${JSON.stringify(task)}\n`);
      while (child.exitCode === null && parts().every((part) => before.has(part))) await nextTurn();
      child.kill('SIGSTOP');
      return child;
    };
    const first = await atWork();
    const second = await atWork();
    first.kill('SIGCONT');
    if (first.exitCode === null) await once(first, 'exit');
    second.kill('SIGKILL');
    const question = { ...QUESTION, regexp: ['^line (0|150000|299999) '] };
    // The program stops after some seconds, and says what it has found until then.
    const task = { type: 'search', directory, live: [], question, withinMs: HANG_MS } as const;
    const ends = (): number => [...searchLogs(task)].filter((part) => 'text' in part).length;
    assert.equal(ends(), 3);
    await archive.pack([]);
    assert.equal(ends(), 3);
  });

  it('says what was lost within the last hour', async () => {
    const inbox = inboxOf(directory, 1e9)!;
    noteLoss(inbox, 'uid_main_0');
    noteLoss(inbox, 'uid_main_0');
    noteLoss(inbox, 'other_main_0');
    utimesSync(join(inbox.path, '.other_main_0.lost'), 1, 1);
    assert.deepEqual(await archive.losses(), { logs: 1, deletedAgeMs: undefined });
    const path = join(directory, 'main_0.log');
    writeFileSync(path, 'a line');
    handOverAll(path, handOverTo({ ...inbox, limitBytes: 1 }, 'third_main_0'));
    assert.equal((await archive.losses()).logs, 2);
  });

  it('remembers the workload of a log, although the owners are deleted before their pod', async () => {
    arrive('a line');
    const owners = [
      { kind: 'ReplicaSet', name: 'web-1' },
      { kind: 'Deployment', name: 'web' },
    ];
    const pod = { what: 'logs', namespace: 'shop', name: 'web-1-x', labels: {} } as const;
    const first = { ...pod, uid: 'uid', namespaceUid: 'ns', owners };
    // As for a burst of events in a new namespace.
    await Promise.all(Array.from({ length: 20 }, () => archive.remember(first)));
    const last = { ...pod, uid: 'uid', namespaceUid: '', owners: owners.slice(0, 1) };
    await archive.remember({ ...last, labels: { app: 'web' } });
    const question: PeerLogQuery = {
      ...QUESTION,
      scope: [{ uid: 'ns' }],
      owner: { kind: 'Deployment', name: 'web' },
      selector: [{ key: 'app', operator: 'in', values: ['web'] }],
    };
    assert.deepEqual(await found(question), ['a line']);
  });

  it('deletes stored logs once retention is off, also those from keepers that do not know that', async () => {
    arrive('a line');
    assert.equal((await archive.pack([])).packed, 1);
    const log = createRingLogger(createSystemClock());
    const none = openDiskLogArchive({ directory, budgetBytes: 0, log });
    none.close();
    await until('only an empty directory is left', () => readdirSync(directory).join() === 'pods');
    const path = join(directory, 'main_0.log');
    writeFileSync(path, 'a line');
    handOverAll(path, handOverTo(inboxOf(directory, 1e9), 'uid_main_0'));
    assert.deepEqual(readdirSync(directory), ['pods']);
    assert.deepEqual(log.lines(), []);
  });

  it('opens although the disk is not writable, and stores logs as soon as it is', async () => {
    const place = join(directory, 'place');
    writeFileSync(place, 'no directory can be made here');
    const log = createRingLogger(createSystemClock());
    const late = openDiskLogArchive({ directory: place, budgetBytes: 1e9, log });
    const pod = { namespace: 'shop', namespaceUid: 'ns', name: 'a', labels: {}, owners: [] };
    const record = { ...pod, uid: 'a', what: 'logs' } as const;
    await assert.rejects(late.remember(record));
    rmSync(place);
    await late.remember(record);
    late.close();
    assert.deepEqual(readdirSync(place).toSorted(), ['events', 'inbox', 'packed', 'pods']);
    assert.equal(log.lines().length, 1);
  });

  it('answers the next query after it was killed, or abandoned in the middle of a result', async () => {
    arrive('a line');
    assert.deepEqual(await found(), ['a line']);
    const [first] = programs();
    process.kill(first!, 'SIGKILL');
    // Its exit may be noticed before the query, or by the query.
    await found().catch(({ code }: { code: string }) => assert.equal(code, 'unavailable'));
    for await (const part of archive.search(QUESTION, [])) {
      assert.equal((part as FoundLine).text, 'a line');
      break;
    }
    assert.deepEqual(await found(), ['a line']);
    // Concurrent queries wait for each other.
    const all = await Promise.all([found(), found(), found(), found()]);
    assert.deepEqual(all.flat(), ['a line', 'a line', 'a line', 'a line']);
    assert.ok(programs().length <= 2);
  });
});
