// Change streams with real files: whatever happens between and during the passes, a restored chain equals the volume.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { blockArchives } from '../../../../../actors/node/containers/volumes/blocks/block-archives.ts';
import type { BlockArchives } from '../../../../../actors/node/containers/volumes/volume-archives.ts';
import {
  headerFrame,
  summaryFrame,
  type ChangesSummary,
} from '../../../../../actors/objects/storage/change-stream.ts';
import {
  readConsistently,
  type PauseRules,
} from '../../../../../actors/resources/backup/consistent-reading.ts';
import {
  createSeededRandom,
  createSystemClock,
  pick,
  type Random,
} from '../../../../../runtime/index.ts';
import { skipBecause } from '../../../../skip-because.ts';
import '../../../../program.ts';

const FIRST_SEED = Number(process.env['SKEIN_SEED'] ?? 1);
const SEEDS = Number(process.env['SKEIN_SEEDS'] ?? 2);
const BLOCK = 16_384;
const IS_ROOT = process.getuid?.() === 0;
/** They sort differently as names and as paths, and one is not UTF-8. */
const NAMES = ['a', 'a.b', 'a b\n', 'b', '\xff'];

const bytesOf = (path: string): Buffer => Buffer.from(path, 'latin1');

function pathsIn(directory: string): readonly string[] {
  return fs
    .readdirSync(bytesOf(directory), 'latin1')
    .sort()
    .flatMap((name) => {
      const path = `${directory}/${name}`;
      return [path, ...(fs.lstatSync(bytesOf(path)).isDirectory() ? pathsIn(path) : [])];
    });
}

/** Everything that a restore must reproduce. */
function describeTree(root: string): readonly string[] {
  const firstNames = new Map<number, string>();
  const files = [root, ...pathsIn(root)].map((path) => {
    const [name, stats] = [path.slice(root.length), fs.lstatSync(bytesOf(path))];
    if (!firstNames.has(stats.ino)) firstNames.set(stats.ino, name);
    const content = stats.isFile()
      ? `${createHash('sha1')
          .update(fs.readFileSync(bytesOf(path)))
          .digest('hex')} ${firstNames.get(stats.ino)}`
      : '';
    const target = stats.isSymbolicLink() ? fs.readlinkSync(bytesOf(path), 'latin1') : '';
    return JSON.stringify([
      name,
      stats.mode,
      stats.uid,
      stats.gid,
      Math.round(stats.mtimeMs / 1_000),
      content,
      target,
    ]);
  });
  const attributes = execFileSync('getfattr', ['-RPhd', '-e', 'hex', '.'], {
    cwd: root,
    encoding: 'latin1',
  });
  return [
    ...files,
    ...attributes
      .split('\n\n')
      .map((section) => section.split('\n').sort().join())
      .sort(),
  ];
}

function writeAt(path: Buffer, bytes: Uint8Array, offset: number): void {
  const file = fs.openSync(
    path,
    fs.constants.O_WRONLY |
      fs.constants.O_CREAT |
      fs.constants.O_NOFOLLOW |
      fs.constants.O_NONBLOCK,
  );
  fs.writeSync(file, bytes, 0, bytes.length, offset);
  fs.closeSync(file);
}

/** Many operations fail, such as a write to a directory. */
function changeSomething(root: string, random: Random): void {
  const below = random.integer;
  const paths = pathsIn(root);
  const having = (holds: (stats: fs.Stats) => boolean): string =>
    pick(random, [root, ...paths.filter((path) => holds(fs.lstatSync(bytesOf(path))))])!;
  const fresh = (): Buffer =>
    bytesOf(`${having((stats) => stats.isDirectory())}/${pick(random, NAMES)}`);
  const [file, any] = [
    bytesOf(having((stats) => stats.isFile())),
    bytesOf(pick(random, paths) ?? `${root}/a`),
  ];
  const withDescriptor = (program: string, ...args: readonly string[]): void => {
    const descriptor = fs.openSync(
      bytesOf(having((stats) => stats.isFile() || stats.isDirectory())),
      'r',
    );
    try {
      execFileSync(program, [...args, `/proc/${process.pid}/fd/${descriptor}`], {
        stdio: 'ignore',
      });
    } finally {
      fs.closeSync(descriptor);
    }
  };
  const operations = [
    () => writeAt(fresh(), random.bytes(below(3 * BLOCK)), below(2) * below(40 * BLOCK)),
    () => writeAt(fresh(), random.bytes(below(100)), 0),
    () => writeAt(file, random.bytes(1 + below(BLOCK)), below(4 * BLOCK)),
    () => writeAt(file, Buffer.alloc(2 * BLOCK), below(2) * BLOCK),
    () => {
      const { atime, mtime } = fs.statSync(file);
      writeAt(file, random.bytes(1), 0);
      fs.utimesSync(file, atime, mtime);
    },
    () => fs.truncateSync(file, below(4 * BLOCK)),
    () => fs.mkdirSync(fresh()),
    () => fs.mkdirSync(fresh()),
    () => fs.renameSync(any, fresh()),
    () => fs.linkSync(file, fresh()),
    () => fs.symlinkSync(pick(random, ['a', '../b', bytesOf('\xff')])!, fresh()),
    () => {
      const paths = fs.lstatSync(any).isDirectory()
        ? pathsIn(any.toString('latin1')).toReversed().map(bytesOf)
        : [];
      for (const path of [...paths, any])
        (fs.lstatSync(path).isDirectory() ? fs.rmdirSync : fs.unlinkSync)(path);
      pick(random, [
        () => undefined,
        () => fs.mkdirSync(any),
        () => fs.writeFileSync(any, 'x'),
        () => fs.symlinkSync('b', any),
      ])!();
    },
    () => fs.chmodSync(file, pick(random, [0o700, 0o4755, 0o764])!),
    () => fs.lchownSync(any, IS_ROOT ? below(3) : -1, IS_ROOT ? below(3) : -1),
    () => withDescriptor('setfattr', '-n', `user.${below(2)}`, '-v', `0x00ff0${below(9)}`),
    () => withDescriptor('setfattr', '-x', `user.${below(2)}`),
    () => execFileSync('mkfifo', [`${root}/pipe`], { stdio: 'ignore' }),
  ];
  try {
    pick(random, operations)!();
  } catch (error) {
    if (!('syscall' in (error as object) || 'status' in (error as object))) throw error;
  }
}

describe('a chain of change streams', () => {
  let [directory, volume] = ['', ''];
  let blocks: BlockArchives;
  let streams: Buffer[];
  before(function () {
    skipBecause(this, 'getfattr', spawnSync('getfattr').error && 'install the package attr');
  });
  beforeEach(() => {
    directory = fs.mkdtempSync(join(tmpdir(), 'skein-changes-'));
    volume = join(directory, 'volume');
    fs.mkdirSync(volume);
    blocks = blockArchives(join(directory, 'indexes'))!;
    streams = [];
  });
  afterEach(() => execFileSync('rm', ['-rf', directory]));

  /** Adds a stream to the chain. */
  async function backUp(rules: Partial<PauseRules> = {}): Promise<ChangesSummary> {
    const [id, parent] = [
      String(streams.length),
      streams.length === 0 ? undefined : String(streams.length - 1),
    ];
    const scan = await blocks.scan(volume, { claim: 'claim', id, parent });
    assert.equal(scan.isIncremental, parent !== undefined);
    const freeze = (): never => assert.fail('an idle volume was frozen');
    const reading = readConsistently(scan, {
      maxPauseMs: 30_000,
      mustFreeze: false,
      freeze,
      clock: createSystemClock(),
      ...rules,
    });
    const parts: Uint8Array[] = [headerFrame({ id, parent, usedBytes: scan.usedBytes })];
    let next = await reading.next();
    for (; next.done !== true; next = await reading.next()) parts.push(next.value);
    streams.push(Buffer.concat([...parts, summaryFrame(next.value)]));
    await scan.keep();
    await scan.close();
    return next.value;
  }

  async function restore(chain: readonly Buffer[] = streams): Promise<string> {
    const target = fs.mkdtempSync(join(directory, 'restored-'));
    await blocks.fill(target, Readable.from(chain));
    return target;
  }

  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++)
    it(`restores the files of the moment in which they were frozen, with seed ${seed}`, async () => {
      const random = createSeededRandom(seed);
      let expected: readonly string[] = [];
      for (let round = 0; round < 3; round++) {
        for (let count = 0; count < 40; count++) changeSomething(volume, random);
        const writer = setInterval(() => changeSomething(volume, random), 3);
        const freeze = async (): Promise<() => Promise<void>> => {
          clearInterval(writer);
          expected = describeTree(volume);
          // The second round loses its frozen pass, and the third builds on a torn copy.
          return async () => assert.notEqual(round, 1);
        };
        const { consistency } = await backUp({ freeze }).finally(() => clearInterval(writer));
        assert.equal(consistency, round === 1 ? 'torn' : 'frozen');
        if (round !== 1) assert.deepEqual(describeTree(await restore()), expected);
      }
    });

  it('stores only changed blocks, skips files that have settled, and keeps holes', async () => {
    const path = (name: string): Buffer => bytesOf(join(volume, name));
    const random = createSeededRandom(1);
    writeAt(path('large'), random.bytes(200 * BLOCK), 0);
    writeAt(path('sparse'), random.bytes(10), 50 << 20);
    execFileSync('setfattr', ['-n', 'user.note', '-v', 'kept', join(volume, 'sparse')]);
    fs.linkSync(path('sparse'), path('twin'));
    // The margin after which a file counts as settled.
    await pause(2_100);
    assert.deepEqual(await backUp(), { consistency: 'unchanged' });
    await backUp();
    assert.equal(streams[1]!.length, 2_048);
    const { atime, mtime } = fs.statSync(path('large'));
    writeAt(path('large'), Buffer.alloc(100 * BLOCK), 0);
    writeAt(path('large'), random.bytes(1), 150 * BLOCK);
    fs.utimesSync(path('large'), atime, mtime);
    assert.deepEqual(await backUp(), { consistency: 'unchanged' });
    assert.ok(streams[2]!.length < 102 * BLOCK, `${streams[2]!.length} bytes`);
    const restored = await restore();
    assert.deepEqual(describeTree(restored), describeTree(volume));
    const usedBlocks = (name: string): number =>
      (fs.statSync(join(restored, name)).blocks * 512) / BLOCK;
    assert.ok(
      usedBlocks('sparse') <= 2 && usedBlocks('large') <= 101,
      `${usedBlocks('sparse')} and ${usedBlocks('large')} blocks`,
    );
    await assert.rejects(restore([streams[0]!, streams[2]!]), /does not build on the one before/);
    await assert.rejects(restore([streams[0]!.subarray(0, -1_024)]), /ended early/);
  });

  it('is not frozen if the pause would be too long, or is not allowed', async () => {
    const writer = setInterval(() => fs.appendFileSync(join(volume, 'log'), 'x'), 3);
    try {
      assert.match((await backUp({ maxPauseMs: 0.001 })).why!, /^its pods would pause for about/);
      assert.deepEqual(await backUp({ maxPauseMs: 0 }), {
        consistency: 'torn',
        why: 'freezing is turned off',
      });
    } finally {
      clearInterval(writer);
    }
  });

  it('writes nothing through a link that the target has', async () => {
    fs.mkdirSync(join(volume, 'data'));
    fs.writeFileSync(join(volume, 'data', 'file'), 'saved');
    fs.writeFileSync(join(volume, 'other'), 'saved');
    await backUp();
    const [target, outside] = [join(directory, 'target'), join(directory, 'outside')];
    for (const path of [target, outside]) fs.mkdirSync(path);
    fs.symlinkSync(outside, join(target, 'data'));
    fs.symlinkSync(join(outside, 'file'), join(target, 'other'));
    await blocks.fill(target, Readable.from(streams));
    assert.deepEqual(fs.readdirSync(outside), []);
    assert.deepEqual(describeTree(target), describeTree(volume));
  });
});
