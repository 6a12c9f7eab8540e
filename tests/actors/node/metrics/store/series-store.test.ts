// Series survive restarts, power failures, full disks and clock jumps. Little is lost, and losses are reported.

import assert from 'node:assert/strict';
import { createLocalQueryEngine } from '../../../../../actors/node/metrics/queries/local-results.ts';
import type { SeriesStore } from '../../../../../actors/node/metrics/store/series-store.ts';
import { createStoreFixture, PERIOD_MS } from '../store-fixture.ts';

const START_MS = Date.UTC(2026, 0, 1);
const HOUR_MS = 3_600_000;
const ALWAYS = [0, START_MS + 400 * 24 * HOUR_MS] as const;

describe('the store of series', () => {
  it('gives back what was read, from memory and from files, also after a restart', async () => {
    const { open, add, ask, run, disk } = createStoreFixture();
    let store = await open();
    const rows = 5 * (HOUR_MS / PERIOD_MS);
    for (let row = 0; row < rows; row++) {
      const text = `sent{to="a"} ${row}\nother 1\n`;
      await run(add(store, START_MS + row * PERIOD_MS, { text }));
      if (row !== 300) continue;
      disk.exit();
      store = await open();
    }
    const samples = (await ask(store, 'sent', ALWAYS)).get('web')!;
    assert.deepEqual(
      samples,
      Array.from({ length: rows }, (_, row) => [START_MS + row * PERIOD_MS, row]),
    );
    assert.equal(disk.paths().filter((path) => path.endsWith('.series')).length, 2);
    assert.equal(disk.paths().filter((path) => path.includes('journal')).length, 1);
    const middle = [START_MS + HOUR_MS, START_MS + 2 * HOUR_MS] as const;
    assert.deepEqual(
      (await ask(store, 'sent', middle, 'max_over_time')).get('web')![0]![1],
      (2 * HOUR_MS) / PERIOD_MS,
    );
  });

  it('opens no journal for a scrape that ends after it was closed', async () => {
    const { open, add, run, disk } = createStoreFixture();
    const store = await open();
    await run(store.close());
    await run(add(store, START_MS, { text: 'sent 1' }));
    assert.deepEqual(
      disk.paths().filter((path) => path.includes('journal')),
      [],
    );
  });

  it('has capacity for what this peer measures, whatever pods export', async () => {
    const { open, add, run } = createStoreFixture();
    const store = await open();
    const text = Array.from({ length: 50_001 }, (_, at) => `sent{n="${at}"} 1`).join('\n');
    assert.equal(await run(add(store, START_MS, { text })), 0);
    const own = { key: 'own', isOwn: true, text: 'load 1' };
    assert.equal(await run(add(store, START_MS + PERIOD_MS, own)), 0);
  });

  it('returns labels of more series than a result may have', async () => {
    const { open, add, run, clock } = createStoreFixture();
    const store = await open();
    const text = Array.from({ length: 10_001 }, (_, at) => `sent{n="${at}"} 1`).join('\n');
    await run(add(store, START_MS, { text }));
    const parts = { store: async () => store, description: () => undefined, clock };
    const { find } = createLocalQueryEngine(parts);
    const found = (only?: string) => run(find([[]], START_MS, START_MS, only));
    assert.deepEqual(await found('pod'), [['pod', 'web']]);
    assert.deepEqual(await found(''), [['__name__', '', 'n', '', 'pod', '']]);
    await assert.rejects(found(), /more than 10000 series/);
  });

  it('reads back a large first row from its journal, and a large metric from its file', async () => {
    const { open, add, run, clock } = createStoreFixture();
    const lines = Array.from(
      { length: 6_001 },
      (_, at) => `sent{n="${at}",pad="${'x'.repeat(200)}"} 1`,
    );
    const countIn = async (store: Awaited<ReturnType<typeof open>>): Promise<number> => {
      const { find } = createLocalQueryEngine({
        store: async () => store,
        description: () => undefined,
        clock,
      });
      return (await run(find([[]], START_MS, START_MS, 'n'))).length;
    };
    const first = await open();
    await run(add(first, START_MS, { text: lines.join('\n') }));
    await run(first.close());
    const second = await open();
    assert.equal(await countIn(second), 6_001);
    await run(add(second, START_MS + 3 * HOUR_MS, { text: lines[0]! }));
    const lists: number[] = [];
    const readFile = async (): Promise<void> => {
      for await (const { series } of second.parts()[0]!.find(() => true)) lists.push(series.length);
    };
    await run(readFile());
    assert.deepEqual(lists, [2_000, 2_000, 2_000, 1]);
    assert.equal(await countIn(second), 6_001);
  });

  it('pauses after each large row while it replays its journal', async () => {
    const { open, add, run } = createStoreFixture();
    const text = Array.from({ length: 6_001 }, (_, at) => `sent{n="${at}"} 1`).join('\n');
    const first = await open();
    for (let row = 0; row < 5; row++) await run(add(first, START_MS + row * PERIOD_MS, { text }));
    await run(first.close());
    let pauses = 0;
    const second = await open(Infinity, async () => void pauses++);
    assert.equal(second.head().times.length, 5);
    assert.ok(pauses > 5, `${pauses} pauses`);
  });

  it('knows when a series has ended', async () => {
    const { open, add, ask, run } = createStoreFixture();
    const store = await open();
    await run(add(store, START_MS, { text: 'sent 1\nother 1' }, { key: 'db', text: 'sent 2' }));
    await run(add(store, START_MS + PERIOD_MS, { text: 'other 1' }));
    const atMs = START_MS + PERIOD_MS;
    assert.deepEqual(await ask(store, 'sent', [0, atMs], 'newest'), new Map());
    assert.deepEqual([...(await ask(store, 'sent', [0, atMs])).keys()], ['web', 'db']);
  });

  it('loses at most five minutes in a power failure, and nothing of what is left is wrong', async () => {
    for (let seed = 1; seed <= 12; seed++) {
      const { open, add, ask, run, disk } = createStoreFixture(seed);
      let store = await open();
      let row = 0;
      const write = async (until: number): Promise<void> => {
        for (; row < until; row++) {
          const text = `sent{to="${row % 7}"} ${row}\nrow ${row}\n`;
          await run(add(store, START_MS + row * PERIOD_MS, { text }));
        }
      };
      // In and around the moment when a file is written.
      await write(225 + seed * 3);
      disk.crash();
      store = await open();
      const kept = (await ask(store, 'row', ALWAYS)).get('web') ?? [];
      assert.ok(kept.length >= row - 10, `seed ${seed}: ${kept.length} of ${row} rows`);
      kept.forEach((sample, at) => assert.deepEqual(sample, [START_MS + at * PERIOD_MS, at]));
      const lost = row - kept.length;
      await write(row + 20);
      assert.equal((await ask(store, 'row', ALWAYS)).get('web')!.length, row - lost);
    }
  });

  it('continues in memory while the disk is full, and deletes the oldest files for new ones', async () => {
    const { open, add, ask, run, disk, log } = createStoreFixture();
    const store = await open();
    let row = 0;
    const write = async (hours: number): Promise<void> => {
      for (const end = row + (hours * HOUR_MS) / PERIOD_MS; row < end; row++) {
        // Numbers that do not compress well.
        const text = Array.from({ length: 5 }, (_, at) => `noise{n="${at}"} ${Math.sin(row + at)}`);
        await run(
          add(store, START_MS + row * PERIOD_MS, { text: `${text.join('\n')}\nrow ${row}` }),
        );
      }
    };
    await write(6.5);
    const used = disk.paths().reduce((sum, path) => sum + disk.content(path).length, 0);
    disk.setCapacityBytes(used + 100);
    await write(3);
    const rows = (await ask(store, 'row', ALWAYS)).get('web')!;
    assert.equal(rows.at(-1)![1], row - 1);
    assert.ok(rows.length < row && rows.length >= 240, `${rows.length} of ${row} rows`);
    const said = log.lines().map(({ message }) => message);
    assert.ok(said.includes('metrics cannot be written to the disk'));
    assert.ok(said.includes('the disk is full: the oldest metrics were deleted'));
    disk.setCapacityBytes(Infinity);
    await write(0.5);
    assert.equal(store.problem(), undefined);
  });

  it('reports what is lost when the disk is not writable for hours', async () => {
    const { open, add, run, disk, log } = createStoreFixture();
    const store: SeriesStore = await open();
    disk.setCapacityBytes(0);
    for (let row = 0; row < 500; row++) {
      await run(add(store, START_MS + row * PERIOD_MS, { text: `row ${row}` }));
    }
    assert.match(store.problem() ?? '', /no disk space/);
    const lost = log.lines().find(({ message }) => message.startsWith('dropping metrics'));
    assert.equal(lost?.fields['from'], new Date(START_MS).toISOString());
  });

  it('leaves out a file that is damaged, and says so once', async () => {
    const { open, add, ask, run, disk, log } = createStoreFixture();
    const store = await open();
    const rows = 5 * (HOUR_MS / PERIOD_MS);
    for (let row = 0; row < rows; row++) {
      await run(add(store, START_MS + row * PERIOD_MS, { text: `row ${row}` }));
    }
    const [first = ''] = disk.paths().filter((path) => path.endsWith('.series'));
    disk.rot(first, disk.content(first).length - 40);
    for (let times = 0; times < 2; times++) {
      const left = (await ask(store, 'row', ALWAYS)).get('web')!;
      assert.equal(left[0]![1], 2 * (HOUR_MS / PERIOD_MS) + 1);
    }
    assert.equal(log.lines().filter(({ level }) => level === 'warn').length, 1);
  });

  it('keeps working after the clock was set back or ahead', async () => {
    const { open, add, ask, run } = createStoreFixture();
    const store = await open();
    const at = async (ms: number, value: number): Promise<void> =>
      void (await run(add(store, START_MS + ms, { text: `row ${value}` })));
    await at(0, 1);
    await at(HOUR_MS, 2);
    // By half a minute, then by an hour: one turn each is left out. A file begins anew after two hours, so 7 is not.
    await at(HOUR_MS - 30_000, 3);
    await at(1_000, 4);
    await at(31_000, 5);
    await at(1_000 * HOUR_MS, 6);
    await at(61_000, 7);
    await at(91_000, 8);
    const rows = (await ask(store, 'row', ALWAYS)).get('web')!;
    assert.deepEqual(
      rows.map(([, value]) => value),
      [1, 5, 7, 8, 2, 6],
    );
  });

  it('keeps downsampled series of what this peer measures itself for longer than the rest', async () => {
    const { open, add, ask, run, disk } = createStoreFixture();
    const store = await open(110_000);
    const stepMs = 5 * 60_000;
    const rows = (3 * 24 * HOUR_MS) / stepMs;
    for (let row = 0; row < rows; row++) {
      await run(
        add(
          store,
          START_MS + row * stepMs,
          { key: 'own', isOwn: true, text: `load ${row % 2}\nwork_total ${row}` },
          {
            text: Array.from(
              { length: 20 },
              (_, at) => `noise{n="${at}"} ${Math.sin(row * at)}`,
            ).join('\n'),
          },
        ),
      );
    }
    assert.ok(disk.paths().some((path) => path.endsWith('.outline')));
    const day = [START_MS, START_MS + 20 * HOUR_MS] as const;
    assert.equal((await ask(store, 'noise', day)).size, 0, 'the rest had to go');
    const value = async (
      name: string,
      apply: 'min_over_time' | 'max_over_time' | 'avg_over_time',
    ) => (await ask(store, name, day, apply)).get('own')![0]![1];
    assert.equal(await value('load', 'min_over_time'), 0);
    assert.equal(await value('load', 'max_over_time'), 1);
    assert.ok(Math.abs((await value('load', 'avg_over_time')) - 0.5) < 0.02);
    assert.ok(Math.abs((await value('work_total', 'max_over_time')) - 240) <= 2);
  });
});
