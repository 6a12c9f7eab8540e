// The guards of an import into a volume. A local directory stands in for the volume, and a local shell for the pod.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { FILL_SCRIPT } from '../../../cli/compose/deploy/volume-content.ts';
import { withApi, type Client } from '../../../cli/client/client.ts';
import { SYSTEM_PORTS } from '../../../cli/client/command-ports.ts';
import { checkedStream, folderSource } from '../../../cli/storage/archive-sources.ts';
import {
  exportArchive,
  hasFiles,
  importArchive,
  volumeOwner,
} from '../../../cli/storage/claim-transfer.ts';
import { hasRealOwners } from '../../../cli/storage/file-owners.ts';
import { withTransferPod, type TransferPod } from '../../../cli/storage/transfer-pod.ts';
import { needsLinux } from '../../skip-because.ts';

const podIn = (cwd: string): TransferPod => ({
  name: 'pod',
  checkAlone: () => Promise.resolve(),
  run: async (script, args, { input, out } = {}) => {
    const child = spawn('sh', ['-ec', script, 'sh', ...args], { cwd });
    child.stdin.on('error', () => undefined);
    input?.on('data', (chunk: Buffer) => child.stdin.write(chunk));
    input?.on('end', () => child.stdin.end());
    if (out !== undefined) child.stdout.pipe(out, { end: false });
    const [error] = await Promise.all([text(child.stderr), once(child, 'close')]);
    return { code: child.exitCode!, error };
  },
});

const listingOf = (cwd: string): string =>
  execFileSync('sh', ['-c', String.raw`find . -printf '%p %M %U:%G %n %Ts %l\n' | sort`], {
    cwd,
    encoding: 'latin1',
  });

describe('the transfer of files', () => {
  let home = '';
  let folder = '';
  let volume = '';
  const inFolder = (script: string): Buffer => execFileSync('sh', ['-ec', script], { cwd: folder });
  const importBytes = (bytes: Buffer): Promise<void> =>
    importArchive(podIn(volume), checkedStream(Readable.from([bytes]), 'a.tar'));
  const assertUnchanged = (): void => assert.deepEqual(fs.readdirSync(volume), ['old']);

  beforeEach(function () {
    needsLinux(this);
    home = fs.mkdtempSync(join(tmpdir(), 'skein-transfer-'));
    folder = join(home, 'folder');
    volume = join(home, 'volume');
    for (const path of [folder, volume]) fs.mkdirSync(path);
    fs.writeFileSync(join(volume, 'old'), 'old');
    fs.writeFileSync(join(folder, 'first'), Buffer.alloc(2_048));
    fs.writeFileSync(join(folder, 'second'), 'second');
  });
  afterEach(() => fs.rmSync(home, { recursive: true, force: true }));

  it('keeps modes, links, times and odd names, in both directions', async () => {
    inFolder(String.raw`mkdir -m 2750 sub; touch -- .dot ..dots -rf 'a b' '*' "$(printf '\377')" sub/${'x'.repeat(150)}
      ln first sub/hard; ln -s /absent link; chmod 700 .; touch -d 2020-01-02 first sub .`);
    await importArchive(podIn(volume), folderSource(folder, './data').read());
    assert.equal(listingOf(volume), listingOf(folder));
    const out = new PassThrough();
    const [archive] = await Promise.all([
      buffer(out),
      exportArchive(podIn(volume), out).then(() => out.end()),
    ]);
    await importBytes(gzipSync(archive));
    assert.equal(listingOf(volume), listingOf(folder));
  });

  it('gives all files of a folder the owner that is named', async () => {
    const archive = await buffer(folderSource(folder, './data').read({ uid: 1234, gid: 56 }));
    const listed = execFileSync('tar', ['--numeric-owner', '-tvf', '-'], { input: archive });
    assert.deepEqual(String(listed).match(/\d+\/\d+/g), ['1234/56', '1234/56', '1234/56']);
    const { uid, gid } = fs.statSync(volume);
    assert.deepEqual(await volumeOwner(podIn(volume)), { uid, gid });
  });

  it('trusts no owners on macOS, or on a Windows drive under WSL', () => {
    const mounts = String.raw`/dev/sdc / ext4 rw 0 0
C:\134 /mnt/c 9p rw,aname=drvfs;path=C:\;uid=1000 0 0
D: /mnt/my\040disk drvfs rw 0 0`;
    const folders = ['/srv/shop', '/mnt/c/shop', '/mnt/cd', '/mnt/my disk'];
    assert.deepEqual(
      folders.filter((path) => hasRealOwners('linux', mounts, path)),
      ['/srv/shop', '/mnt/cd'],
    );
    assert.equal(hasRealOwners('darwin', '', '/srv/shop'), false);
  });

  it('keeps its files if the archive has no entries, as after a mistyped name', async () => {
    await assert.rejects(importBytes(inFolder('tar -cf - -T /dev/null')), /without entries/);
    assertUnchanged();
  });

  it('takes the rest of an interrupted import for no file, and any other entry for one', async () => {
    fs.renameSync(join(volume, 'old'), join(volume, '.skein-import-earlier'));
    assert.equal(await hasFiles(podIn(volume)), false);
    fs.symlinkSync('absent', join(volume, '.link'));
    assert.equal(await hasFiles(podIn(volume)), true);
  });

  it('leaves the volume as it was if the archive is cut off, or is none', async () => {
    const archive = inFolder('tar -cf - first second');
    for (const length of [0, 1_000, 2_560])
      await assert.rejects(importBytes(archive.subarray(0, length)), /a.tar is cut off/);
    await assert.rejects(importBytes(gzipSync(archive).subarray(0, -4)), /Cannot read a.tar/);
    await assert.rejects(importBytes(Buffer.alloc(2_000, 'SELECT 1;')), /not a tar archive/);
    assertUnchanged();
  });

  it('leaves the volume as it was if the folder changes, or a pod starts, during the copy', async () => {
    const source = folderSource(folder, './data');
    fs.appendFileSync(join(folder, 'second'), 'more');
    await assert.rejects(
      importArchive(podIn(volume), source.read()),
      /changed while it was copied/,
    );
    const pod = {
      ...podIn(volume),
      checkAlone: (): Promise<void> => Promise.reject(new Error('in use')),
    };
    await assert.rejects(importArchive(pod, folderSource(folder, './data').read()), /in use/);
    assertUnchanged();
  });

  it('refuses a folder in which a program has a file open for writing', () => {
    const reading = fs.openSync(join(folder, 'first'), 'r');
    folderSource(folder, './data');
    const writing = fs.openSync(join(folder, 'second'), 'r+');
    assert.throws(() => folderSource(folder, './data'), /has second open for writing/);
    for (const fd of [reading, writing]) fs.closeSync(fd);
  });

  it('refuses the folder of a running Redis, which has no file open', async () => {
    fs.symlinkSync('/bin/sh', join(home, 'redis-server'));
    const redis = spawn(join(home, 'redis-server'), ['-c', 'read line'], { cwd: folder });
    await once(redis, 'spawn');
    try {
      assert.throws(() => folderSource(folder, './data'), /redis-server .* runs in it/);
    } finally {
      redis.kill();
    }
  });

  it('refuses the lock file of a database, also in an archive from another machine', async () => {
    inFolder('touch mongod.lock');
    folderSource(folder, './data');
    const deep = 'x'.repeat(120);
    inFolder(`mkdir ${deep}; echo 1 > ${deep}/postmaster.pid`);
    assert.throws(() => folderSource(folder, './data'), /PostgreSQL is running/);
    for (const format of ['gnu', 'posix'])
      await assert.rejects(
        importBytes(inFolder(`tar --format=${format} -cf - .`)),
        /PostgreSQL is running/,
      );
    assertUnchanged();
  });

  it('refuses a claim that pods use, even while they are being deleted', async () => {
    const spec = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }] };
    const items = [
      { metadata: { name: 'db-1', deletionTimestamp: 'now' }, spec, status: { phase: 'Running' } },
      { metadata: { name: 'migrate-1' }, spec, status: { phase: 'Succeeded' } },
    ];
    const client = withApi({
      json: () => Promise.resolve({ items }),
      clock: SYSTEM_PORTS.clock,
      random: SYSTEM_PORTS.random,
    } as unknown as Client);
    const target = {
      client,
      namespace: 'shop',
      claim: 'db',
      interrupted: new AbortController().signal,
    };
    await assert.rejects(withTransferPod(target, hasFiles), /in use by db-1\. /);
  });

  it("copies an image's files into a volume that has files only to finish an interrupted copy", () => {
    const fill = (): unknown => execFileSync('sh', ['-c', FILL_SCRIPT, 'sh', folder, volume]);
    fill();
    assertUnchanged();
    fs.writeFileSync(join(volume, '.skein-copying'), '');
    fill();
    assert.deepEqual(fs.readdirSync(volume), ['first', 'old', 'second']);
  });
});
