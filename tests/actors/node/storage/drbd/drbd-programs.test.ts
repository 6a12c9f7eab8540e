// The helper programs of DRBD devices: those that hang, and the one that the kernel calls.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loopOf, removeFile, run } from '../../../../../actors/node/storage/drbd/replica-files.ts';
import { FENCE_PROGRAM } from '../../../../../actors/node/storage/drbd/drbd-commands.ts';
import { runStepCommand } from '../../../../../actors/node/storage/drbd/step-command.ts';
import { HANG_MS } from '../../../../timeouts.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { needsMounts } from '../../containers/volumes/disk-harness.ts';

describe('helper programs for volume replicas', () => {
  it('that hang or fail block nothing, and are reported with their last output', async () => {
    const why = async (limitMs: number, ...words: readonly [string, ...string[]]) => {
      const done = await runStepCommand(words[0], words.slice(1), limitMs);
      return done.ok ? done.value : done.error.message;
    };
    assert.equal(await why(1, 'sleep', '600'), 'sleep 600: sleep timed out after 0.001 s');
    assert.equal(await why(HANG_MS, 'sh', '-c', 'echo no disk >&2; exit 3'), 'sh -c: no disk');
    assert.match(
      await why(HANG_MS, 'no-such-program', 'x'),
      /^no-such-program x: .* is not installed/,
    );
    assert.equal(await why(HANG_MS, 'echo', 'done'), 'done\n');
  });

  it('create one loop device for a file, also without direct I/O', async function () {
    needsMounts(this);
    const directory = mkdtempSync('/dev/shm/skein-copies-');
    const file = join(directory, 'disk');
    writeFileSync(file, Buffer.alloc(2 ** 20));
    const loops = async (): Promise<readonly string[]> => {
      const listed = await run('losetup', '--noheadings', '--output', 'NAME', '--associated', file);
      return listed.ok ? listed.value.split('\n').filter((name) => name !== '') : [];
    };
    const loop = await loopOf(file);
    skipBecause(this, 'loop devices', loop.ok ? undefined : loop.error.message);
    assert.ok(loop.ok);
    assert.deepEqual(await loopOf(file), loop);
    assert.deepEqual(await loops(), [loop.value]);
    // One that an earlier release has left.
    assert.ok((await run('losetup', '--find', file)).ok);
    assert.ok((await removeFile(file)).ok);
    assert.deepEqual([await loops(), existsSync(file)], [[], false]);
    rmSync(directory, { recursive: true });
  });

  it('let the kernel continue with one replica only while the Raft log allows it', () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-copies-'));
    const program = join(directory, 'fence-peer');
    writeFileSync(program, FENCE_PROGRAM);
    const answer = (...words: readonly string[]) => spawnSync('sh', [program, ...words]).status;
    assert.equal(answer('fence-peer', 'skein-3'), 1);
    writeFileSync(join(directory, 'skein-3.alone'), '');
    assert.equal(answer('fence-peer', 'skein-3'), 7);
    assert.equal(answer('fence-peer', 'skein-4'), 1);
    // The peer was killed before it took the file away, and the log may say something else by now.
    const before = new Date(Date.now() - 120_000);
    utimesSync(join(directory, 'skein-3.alone'), before, before);
    assert.equal(answer('fence-peer', 'skein-3'), 1);
    // The kernel drops the connection if these fail.
    assert.equal(answer('before-resync-source', 'minor-503'), 0);
    assert.equal(answer('unfence-peer', 'skein-3'), 0);
    rmSync(directory, { recursive: true });
  });
});
