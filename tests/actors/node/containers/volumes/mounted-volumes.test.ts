// The mounts that this machine makes for volumes. A server that never answers blocks no other volume.

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { stat } from 'node:fs/promises';
import { release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createFileWorker } from '../../../../../actors/node/containers/volumes/disk/file-worker.ts';
import { runSystemTool } from '../../../../../actors/node/containers/volumes/disk/system-tool.ts';
import { mountsBelow } from '../../../../../actors/node/containers/volumes/disk/mount-table.ts';
import { createNodeVolumeDisk } from '../../../../../actors/node/containers/volumes/disk/node-volume-disk.ts';
import { createNodeVolumeMounts } from '../../../../../actors/node/containers/volumes/disk/node-volume-mounts.ts';
import type { VolumeMounts } from '../../../../../actors/node/containers/volumes/volume-mounts.ts';
import { createSystemClock, failed, SkeinError } from '../../../../../runtime/index.ts';
import { HANG_MS } from '../../../../timeouts.ts';
import { valueOf } from '../driver-compliance.ts';
import { needsMounts } from './disk-harness.ts';
import { mountHung } from './hung-mount.ts';
import '../../../../program.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const log = createRingLogger(createSystemClock());

describe('volume mounts', () => {
  let directory: string;
  let mounts: VolumeMounts;

  before(function () {
    needsMounts(this);
  });
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-mounts-'));
    mounts = createNodeVolumeMounts(directory, log);
  });
  afterEach(async () => {
    assert.deepEqual(await mountsBelow(directory), []);
    rmSync(directory, { recursive: true, force: true });
  });

  it('are mounted once, and unmounted without a trace', async () => {
    const wanted = { id: 'a', type: 'tmpfs', source: 'none', options: ['size=1m', 'mode=0700'] };
    const path = valueOf(await mounts.mount(wanted));
    writeFileSync(join(path, 'file'), 'x');
    assert.equal(valueOf(await mounts.mount(wanted)), path);
    assert.deepEqual(readdirSync(path), ['file']);
    valueOf(await mounts.unmount('a'));
    valueOf(await mounts.unmount('a'));
    assert.deepEqual(readdirSync(directory), []);
  });

  it('keep new Secret volumes out of swap, and leave those of running pods in place', async function () {
    if (release().localeCompare('6.4', 'en', { numeric: true }) < 0) {
      return skipBecause(this, 'tmpfs without swap', 'the kernel is older than 6.4');
    }
    let hasSwap = false;
    const memory = join(directory, 'run');
    const disk = createNodeVolumeDisk({
      directory,
      memory,
      hasSwap: () => hasSwap,
      isMounted: true,
      log,
    });
    const files = [{ path: 'key', content: Buffer.from('secret'), mode: 0o644 }];
    const write = async (podUid: string): Promise<string> =>
      valueOf(await disk.writeFiles({ podUid, volume: 'tls' }, files, true));
    await write('old');
    hasSwap = true;
    await write('old');
    await write('new');
    const path = await write('new');
    const mounted = readFileSync('/proc/self/mounts', 'utf8')
      .split('\n')
      .filter((line) => line.includes(memory));
    const content = readFileSync(join(path, 'key'), 'utf8');
    for (const uid of ['old', 'new']) valueOf(await disk.remove(uid));
    await disk.close();
    assert.equal(content, 'secret');
    assert.deepEqual(
      mounted.map((line) => [line.split(' ')[1], line.includes('noswap')]),
      [[path, true]],
    );
  });

  it('have a source that is never taken for an option', async () => {
    const wanted = { id: 'a', type: 'tmpfs', source: '--help', options: [] };
    const path = valueOf(await mounts.mount(wanted));
    assert.deepEqual(await mountsBelow(path), [path]);
    valueOf(await mounts.unmount('a'));
  });

  it('report the error of the machine, and which package is missing', async () => {
    const wrong = await mounts.mount({
      id: 'a',
      type: 'no-such',
      source: '/dev/null',
      options: [],
    });
    assert.match(
      wrong.ok ? '' : wrong.error.message,
      /mount: .*(unknown filesystem|not a block device)/,
    );
    valueOf(await mounts.unmount('a'));
    if (existsSync('/sbin/mount.nfs')) return;
    const nfs = await mounts.mount({ id: 'b', type: 'nfs', source: 's:/', options: [] });
    assert.match(nfs.ok ? '' : nfs.error.message, /cannot mount nfs: install .*nfs-common/);
  });

  it('find their programs although the peer has no PATH', async () => {
    const path = process.env['PATH'];
    delete process.env['PATH'];
    const done = runSystemTool(HANG_MS, 'sh', ['-c', 'echo "$PATH"']);
    process.env['PATH'] = path;
    assert.match(valueOf(await done), /^\/.*:\/usr\/bin:/);
  });

  it('let other files be read while a disk or server hangs, and are unmounted although it never recovers', async function () {
    const path = join(directory, 'mounts', 'hung');
    const hangUp = await mountHung(path);
    if (hangUp === undefined) return skipBecause(this, 'file system that hangs', 'no FUSE');
    const disk = createNodeVolumeDisk({ directory, isMounted: true, log, timeoutMs: 1_000 });
    try {
      const claim = { type: 'claim', path, isReadOnly: false, isOwned: true } as const;
      const access = { group: 4_242, trustsRoot: false, isShared: false };
      const inner = join(path, 'inner');
      symlinkSync(inner, join(directory, 'link'));
      // More than this process has threads for file I/O: if these calls blocked them, nothing below would finish.
      const tried = await Promise.all([
        ...Array.from({ length: 6 }, (_, i) => disk.openClaim(`pod-${i}`, claim, access)),
        disk.subPath(path, 'inner', { podUid: 'pod-1', name: 'main-0' }),
        disk.checkHostPath(inner, 'DirectoryOrCreate'),
        disk.checkHostPath(join(directory, 'link'), 'Directory'),
      ]);
      const why = `timed out waiting for the disk or server behind ${path}`;
      assert.deepEqual(
        tried.map((one) => (one.ok ? 'done' : one.error.message)),
        tried.map(() => why),
      );
      assert.ok((await stat(directory)).isDirectory());
      for (const uid of valueOf(await disk.pods())) valueOf(await disk.remove(uid));
      valueOf(await mounts.unmount('hung'));
    } finally {
      hangUp();
    }
    await disk.close();
  });

  it('are not traversed where a pod has mounted them in its own volume', async function () {
    const disk = createNodeVolumeDisk({ directory, isMounted: true, log });
    const plan = { type: 'empty', isMemory: false, sizeLimitBytes: undefined } as const;
    const place = { podUid: 'pod-1', volume: 'shared' };
    const path = valueOf(await disk.makeEmpty(place, plan));
    const hangUps = [await mountHung(join(path, 'bucket'))];
    try {
      if (hangUps[0] === undefined) {
        return skipBecause(this, 'file system that hangs', 'no FUSE');
      }
      assert.equal(valueOf(await disk.usage('pod-1', 'shared')).inodes, 1);
      hangUps.push(await mountHung(path));
      assert.equal(valueOf(await disk.makeEmpty(place, plan)), path);
      assert.equal(valueOf(await disk.usage('pod-1', 'shared')).inodes, 0);
      valueOf(await disk.remove('pod-1'));
    } finally {
      for (const hangUp of hangUps) hangUp?.();
    }
    await disk.close();
  });

  it('get no second helper process beside one that cannot be killed', async () => {
    const source = join(directory, 'source');
    mkdirSync(source);
    const wanted = { id: 'a', type: 'none', source, options: ['bind'] };
    const path = valueOf(await mounts.mount(wanted));
    const ends: (() => void)[] = [];
    const workIn = createFileWorker(directory, 1, (_limitMs, _program, _args, options) => {
      ends.push(options!.onExit!);
      return Promise.resolve(failed(new SkeinError('timeout', 'nothing came')));
    });
    const inspect = () => workIn({ type: 'host-path', path, wanted: 'Directory' });
    await assert.rejects(inspect, /timed out waiting for the disk or server behind .*a$/);
    await assert.rejects(inspect, /timed out waiting for the disk or server behind .*a$/);
    assert.equal(ends.length, 1);
    ends[0]!();
    await assert.rejects(inspect, /timed out waiting for the disk or server behind .*a$/);
    assert.equal(ends.length, 2);
    valueOf(await mounts.unmount('a'));
  });

  it('need the helper process for a claim only if its owner changes', async () => {
    const source = join(directory, 'source');
    mkdirSync(source);
    const path = valueOf(await mounts.mount({ id: 'a', type: 'none', source, options: ['bind'] }));
    const programs: string[] = [];
    const workIn = createFileWorker(directory, HANG_MS, (timeoutMs, program, ...rest) => {
      programs.push(program);
      return runSystemTool(timeoutMs, program, ...rest);
    });
    const task = { type: 'claim', path, depth: 'all', user: { uid: 4_242, gid: 4_242 } } as const;
    await workIn(task);
    await workIn(task);
    assert.equal(statSync(path).uid, 4_242);
    assert.deepEqual(programs, ['stat', process.execPath, 'stat']);
    valueOf(await mounts.unmount('a'));
  });

  it('are accessed by a helper process, which reports errors', async () => {
    const source = join(directory, 'source');
    mkdirSync(source);
    const wanted = { id: 'a', type: 'none', source, options: ['bind'] };
    const root = valueOf(await mounts.mount(wanted));
    const disk = createNodeVolumeDisk({ directory, isMounted: true, log });
    const mount = { podUid: 'pod-1', name: 'main-0' };
    const path = valueOf(await disk.subPath(root, 'inner/most', mount));
    writeFileSync(join(path, 'file'), 'x');
    assert.deepEqual(readdirSync(join(root, 'inner/most')), ['file']);
    const claim = { type: 'claim', path: root, isReadOnly: false, isOwned: true } as const;
    const access = { group: 4_242, trustsRoot: false, isShared: false };
    valueOf(await disk.openClaim('pod-1', claim, access));
    assert.equal(statSync(join(path, 'file')).gid, 4_242);
    const outside = await disk.subPath(root, '../a', mount);
    assert.match(outside.ok ? '' : outside.error.message, /^subPath .* points outside its volume/);
    const gone = await disk.openClaim('pod-1', { ...claim, path: join(root, 'gone') }, access);
    assert.equal(gone.ok ? '' : gone.error.code, 'not-found');
    valueOf(await disk.remove('pod-1'));
    valueOf(await mounts.unmount('a'));
    await disk.close();
  });
});
