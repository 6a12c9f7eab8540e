// The on-disk log archive: every line is found once, whenever its file is rotated, compressed, cut or deleted.

import assert from 'node:assert/strict';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
  readFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { openLogFile } from '../../../../actors/node/containers/keeper/log-file.ts';
import { archivePaths } from '../../../../actors/node/logs/archive-paths.ts';
import type { ArchivePaths, LiveLog } from '../../../../actors/node/logs/archive-paths.ts';
import type { CompressReport } from '../../../../actors/node/logs/archive-tasks.ts';
import { compressArchive } from '../../../../actors/node/logs/worker/compression.ts';
import { searchLogs } from '../../../../actors/node/logs/worker/search.ts';
import type { ResultEnd, FoundLine } from '../../../../actors/node/logs/found-line.ts';
import type { PeerLogQuery } from '../../../../actors/node/logs/peer-query.ts';
import type { PodRecord } from '../../../../actors/node/logs/pod-record.ts';
import { criTime } from '../../../../actors/objects/logs/cri-log.ts';
import { handOverAll, handOverTo } from '../../../../actors/objects/logs/log-inbox.ts';
import { skipBecause } from '../../../skip-because.ts';
import { FRAGMENTED_BEGUN_MS, fragmentedLogs } from './fragmented-logs.ts';

const LINES = Number(process.env['SKEIN_LINES'] ?? 30_000);
const FILE_BYTES = LINES > 100_000 ? 1_000_000 : 100_000;
/** A minute of a day that is over. */
const BEGUN_MS = Date.UTC(2026, 0, 1);

const record = (uid: string, more: Partial<PodRecord> = {}): PodRecord => ({
  uid,
  what: 'logs',
  namespace: 'shop',
  namespaceUid: 'ns-1',
  name: `pod-${uid}`,
  labels: { app: 'web' },
  owners: [{ kind: 'Deployment', name: 'web' }],
  ...more,
});

describe('the archive of logs', () => {
  let directory: string;
  let places: ArchivePaths;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-archive-'));
    places = archivePaths(directory);
    for (const path of Object.values(places)) mkdirSync(path);
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const remember = (one: PodRecord): void =>
    writeFileSync(join(places.pods, `${one.uid}.json`), JSON.stringify(one));
  const pack = (budgetBytes = Infinity): CompressReport =>
    compressArchive({ type: 'pack', directory, budgetBytes, living: [] });
  const search = (
    asked: Partial<PeerLogQuery> = {},
    live: readonly LiveLog[] = [],
  ): { readonly lines: readonly FoundLine[]; readonly end: ResultEnd } => {
    const usual = { what: 'logs', scope: 'all', limit: 10_000, context: 0 } as const;
    const texts = { selector: [], contains: [], not: [], regexp: [] };
    const question: PeerLogQuery = { ...usual, ...texts, ...asked };
    const answer = [
      ...searchLogs({ type: 'search', directory, live, question, withinMs: 600_000 }),
    ];
    const end = answer.pop() as ResultEnd;
    return { lines: (answer as FoundLine[]).toReversed(), end };
  };
  const texts = (asked: Partial<PeerLogQuery> = {}): readonly string[] =>
    search(asked).lines.map(({ text }) => text);
  /** A file that has arrived, with a line a second. */
  const arrive = (uid: string, number: number, lines: readonly string[], atMs = BEGUN_MS): void => {
    const text = lines.map((line, i) => `${criTime(atMs + i * 1_000)} stdout F ${line}\n`).join('');
    const endedMs = atMs + lines.length * 1_000;
    writeFileSync(join(places.inbox, `${uid}_main_0.00000${number}.${endedMs}`), text);
  };

  it(`finds ${LINES} lines once each and in order, written while files are rotated and compressed`, () => {
    const path = join(directory, 'main_0.log');
    const inbox = { path: places.inbox, limitBytes: Infinity };
    const letGo = handOverTo(inbox, 'a_main_0');
    const live = [{ podUid: 'a', container: 'main', attempt: 0, path }];
    remember(record('a'));
    const log = openLogFile(path, { logFileBytes: FILE_BYTES, logFiles: 3 }, letGo);
    /** All pages, the newest first. */
    const everything = (): readonly string[] => {
      const pages: string[][] = [];
      for (let untilMs: number | undefined; ;) {
        const { lines, end } = search({ limit: 100_000, ...(untilMs && { untilMs }) }, live);
        // Of the oldest moment, some lines may be on the next page: there all of them are.
        const whole = end.isCut ? lines.filter(({ atMs }) => atMs !== lines[0]!.atMs) : lines;
        pages.unshift(whole.map(({ text }) => text));
        if (!end.isCut) return pages.flat();
        untilMs = whole[0]!.atMs;
      }
    };
    const written = (count: number): readonly string[] =>
      Array.from({ length: count }, (_, i) => `line ${i}`);
    for (let i = 0; i < LINES; i++) {
      log.write('stdout', Buffer.from(`line ${i}\n`));
      if (i % (LINES / 10) === 0) pack();
      if (i === LINES / 2) assert.deepEqual(everything(), written(i + 1));
    }
    log.close();
    handOverAll(path, letGo);
    assert.deepEqual(readdirSync(directory).sort(), ['events', 'inbox', 'packed', 'pods']);
    assert.deepEqual(everything(), written(LINES));
    assert.ok(pack().packed > 0);
    assert.deepEqual(everything(), written(LINES));
  });

  it('finds all of many lines that were written at once, page by page', () => {
    const path = join(directory, 'main_0.log');
    remember(record('a'));
    const written = Array.from({ length: 3_000 }, (_, i) => String(i));
    const log = openLogFile(path, { logFileBytes: 1e9, logFiles: 3 });
    log.write('stdout', Buffer.from(`${written.join('\n')}\n`));
    log.close();
    const live = [{ podUid: 'a', container: 'main', attempt: 0, path }];
    const found = new Set<string>();
    for (let untilMs: number | undefined; ;) {
      const { lines, end } = search({ limit: 1_000, ...(untilMs && { untilMs }) }, live);
      for (const { text } of lines) found.add(text);
      if (!end.isCut) break;
      // As the merging callers do: the next page has all lines of the oldest timestamp.
      untilMs = lines.find(({ atMs }) => atMs !== lines[0]!.atMs)!.atMs;
    }
    assert.deepEqual(
      [...found].map(Number).toSorted((a, b) => a - b),
      written.map(Number),
    );
  });

  it('recovers from a crash at any point of compression, and returns nothing twice', () => {
    remember(record('a'));
    arrive('a', 1, ['one', 'two']);
    const [name] = readdirSync(places.inbox);
    const kept = join(directory, 'kept');
    copyFileSync(join(places.inbox, name!), kept);
    pack();
    // The compressed file was complete, and the original not yet deleted.
    copyFileSync(kept, join(places.inbox, name!));
    assert.deepEqual(texts(), ['one', 'two']);
    pack();
    assert.deepEqual(readdirSync(places.inbox), []);
    assert.deepEqual(texts(), ['one', 'two']);
    // The compressed file was not complete.
    rmSync(places.packed, { recursive: true });
    mkdirSync(places.packed);
    writeFileSync(join(places.packed, `.${name}.part`), 'half');
    copyFileSync(kept, join(places.inbox, name!));
    assert.deepEqual(texts(), ['one', 'two']);
    pack();
    assert.equal(readdirSync(places.packed).length, 1);
    assert.deepEqual(texts(), ['one', 'two']);
  });

  it('remembers the pod of a log that arrives after the pod is gone, and forgets pods without a log', () => {
    const isRemembered = (uid: string): boolean => existsSync(join(places.pods, `${uid}.json`));
    const long = ['old', 'lives'];
    for (const uid of ['new', ...long]) remember(record(uid));
    for (const uid of long) utimesSync(join(places.pods, `${uid}.json`), 0, 0);
    compressArchive({ type: 'pack', directory, budgetBytes: Infinity, living: ['lives'] });
    assert.deepEqual(['new', 'old', 'lives'].map(isRemembered), [true, false, true]);
    pack();
    for (const uid of ['new', 'lives']) arrive(uid, 1, [`last words of ${uid}`]);
    const scope = [{ uid: 'ns-1' }];
    assert.deepEqual(texts({ scope }).toSorted(), ['last words of lives', 'last words of new']);
  });

  it('compresses the Events of an idle namespace', () => {
    remember(record('events-ns-1', { what: 'events', name: '', labels: {}, owners: [] }));
    const [idle, busy] = ['events-ns-1', 'events-ns-2'].map((uid) =>
      join(places.events, `${uid}.log`),
    ) as [string, string];
    for (const path of [idle, busy]) writeFileSync(path, `${criTime(BEGUN_MS)} stdout F {}\n`);
    utimesSync(idle, new Date(BEGUN_MS), new Date(BEGUN_MS));
    const found = (): number => search({ what: 'events' }).lines.length;
    assert.equal(found(), 1);
    pack();
    assert.deepEqual(readdirSync(places.events), ['events-ns-2.log']);
    assert.equal(found(), 1);
  });

  it('leaves no copy behind when moving a log from another disk fails', function () {
    const disk = '/dev/shm';
    const isOther = existsSync(disk) && statSync(disk).dev !== statSync(directory).dev;
    skipBecause(this, 'second disk', isOther ? undefined : `${disk} is none`);
    const other = mkdtempSync(join(disk, 'skein-archive-'));
    const path = join(other, 'main_0.log');
    writeFileSync(path, 'a line');
    utimesSync(path, 1, 1);
    // Something is in its place.
    const taken = 'a_main_0.000001.1000';
    mkdirSync(join(places.inbox, taken));
    handOverAll(path, handOverTo({ path: places.inbox, limitBytes: Infinity }, 'a_main_0'));
    const left = [readdirSync(other), readdirSync(places.inbox)];
    rmSync(other, { recursive: true });
    assert.deepEqual(left, [[], ['.a_main_0.lost', taken]]);
  });

  it('finds very long lines, and shows how they begin', () => {
    remember(record('a'));
    const long = 'ä'.repeat(3 * 1024 ** 2);
    arrive('a', 1, ['before', `x${long} needle`, '\u0001'.repeat(200_000)]);
    for (const isPacked of [false, true]) {
      if (isPacked) pack();
      const { lines } = search();
      assert.deepEqual(texts({ contains: ['needle'] }), [lines[1]!.text]);
      assert.match(lines[1]!.text, /^xä+ … skein: \d+ more bytes of this line are not shown$/);
      for (const line of lines) assert.ok(JSON.stringify(line).length < 1024 ** 2);
    }
  });

  it('searches, counts and limits whole lines, however the engine split them', async () => {
    remember(record('a'));
    const property = fc.property(fragmentedLogs, ({ files, lines }) => {
      for (const place of [places.inbox, places.packed]) {
        for (const name of readdirSync(place)) rmSync(join(place, name));
      }
      for (const [i, file] of files.entries()) {
        const name = `a_main_0.${String(i + 1).padStart(6, '0')}.${FRAGMENTED_BEGUN_MS + 100 + i}`;
        writeFileSync(join(places.inbox, name), file);
      }
      const all = lines.map(({ text }) => text);
      const spanning = all.flatMap((text) => text.match(/<\d+>/g)?.slice(-1) ?? []);
      for (const isPacked of [false, true]) {
        if (isPacked) pack();
        assert.deepEqual(texts(), all);
        assert.deepEqual(texts({ limit: 2 }), all.slice(-2));
        for (const text of spanning) {
          const having = all.filter((line) => line.includes(text));
          assert.deepEqual(texts({ contains: [text] }), having);
        }
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 25 });
  });

  it('can be read with zcat, and says where a file was cut', () => {
    remember(record('a'));
    const lines = Array.from({ length: 6_000 }, (_, i) => `${i} ${'x'.repeat(60)}`);
    arrive('a', 1, lines);
    pack();
    const path = join(places.packed, readdirSync(places.packed)[0]!);
    assert.equal(gunzipSync(readFileSync(path)).toString().trim().split('\n').length, 6_000);
    truncateSync(path, statSync(path).size - 1);
    const found = texts();
    assert.ok(found.length > 1_000 && found.length < 6_000);
    assert.deepEqual(found.slice(0, -1), lines.slice(0, found.length - 1));
    assert.match(found.at(-1)!, /the end of this file is damaged/);
  });

  it('deletes from the largest workload first, and marks the gap', () => {
    const much = Array.from({ length: 3_000 }, () => Buffer.from(`${Math.E}`).toString('hex'));
    remember(record('calm', { owners: [] }));
    remember(record('loud'));
    arrive('calm', 1, ['the only line'], BEGUN_MS - 86_400_000);
    for (const number of [1, 2, 3, 5]) arrive('loud', number, much, BEGUN_MS + number * 4_000_000);
    const { bytes } = pack();
    const { deletedBytes } = pack(bytes - 1);
    assert.ok(deletedBytes > 0 && deletedBytes < bytes / 2);
    const found = texts();
    assert.equal(found[0], 'the only line');
    assert.match(found[1]!, /^skein: older lines of this log are gone$/);
    const gap = found.findIndex((text) =>
      text.startsWith('skein: a file of this log had to be deleted'),
    );
    assert.equal(gap, 2 + 2 * much.length);
    assert.equal(found.length, gap + 1 + much.length);
  });

  it('finds texts in any case, expressions, times, pods and the lines around', () => {
    remember(record('a'));
    remember(
      record('b', { name: 'db-0', labels: { app: 'db' }, owners: [], namespaceUid: 'ns-2' }),
    );
    arrive('a', 1, ['begins', 'Timeout after 15 s', 'goes on', 'timeout after 3 s', 'ends']);
    arrive('b', 1, ['stdout is no word of this line', 'a TIMEOUT', 'Grüße']);
    for (const isPacked of [false, true]) {
      if (isPacked) pack();
      const timeouts = ['Timeout after 15 s', 'a TIMEOUT', 'timeout after 3 s'];
      assert.deepEqual(texts({ contains: ['timeout'] }), timeouts);
      assert.deepEqual(texts({ contains: ['Timeout'] }), ['Timeout after 15 s']);
      assert.deepEqual(texts({ contains: ['timeout'], not: ['after'] }), ['a TIMEOUT']);
      assert.deepEqual(texts({ contains: ['stdout'] }), ['stdout is no word of this line']);
      assert.deepEqual(texts({ contains: ['grüße'] }), ['Grüße']);
      assert.deepEqual(texts({ regexp: ['after \\d s$'] }), ['timeout after 3 s']);
      assert.deepEqual(texts({ regexp: ['^(begins|ends)$'] }), ['begins', 'ends']);
      assert.deepEqual(texts({ scope: [{ uid: 'ns-2' }], contains: ['timeout'] }), ['a TIMEOUT']);
      assert.deepEqual(texts({ scope: [{ uid: 'ns-1', pods: ['other'] }] }), []);
      const web = { owner: { kind: 'deployment', name: 'web' }, sinceMs: BEGUN_MS + 3_000 };
      assert.deepEqual(texts(web), ['timeout after 3 s', 'ends']);
      assert.deepEqual(texts({ pod: 'db-0', untilMs: BEGUN_MS + 1_000 }).length, 1);
      const around = search({ contains: ['15 s'], context: 1 }).lines;
      assert.deepEqual(
        around.map(({ text, isContext }) => [text, isContext]),
        [
          ['begins', true],
          ['Timeout after 15 s', undefined],
          ['goes on', true],
        ],
      );
      const { lines, end } = search({ limit: 2 });
      assert.deepEqual(
        [lines.map(({ text }) => text), end.isCut],
        [['timeout after 3 s', 'ends'], true],
      );
    }
  });
});
