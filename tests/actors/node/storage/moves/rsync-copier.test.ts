// The copier with the real rsync, between two directories.

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { duplexPair, Transform, type Duplex } from 'node:stream';
import type {
  CopyPass,
  CopyRequest,
} from '../../../../../actors/node/storage/moves/file-copier.ts';
import { rsyncCopier } from '../../../../../actors/node/storage/moves/rsync-copier.ts';
import { unwrap, type Result } from '../../../../../runtime/index.ts';
import { needsRoot, skipBecause } from '../../../../skip-because.ts';

const LISTING = `find . -printf '%p %y %m %U:%G %n %l\\n' | sort; find . -type f -printf '%p %T@ ' -exec sha256sum {} ';' | sort`;

describe('the rsync copier', function () {
  let root: string;
  let source: string;
  let target: string;
  const shell = (script: string, cwd = source): string =>
    execFileSync('sh', ['-ec', script], { cwd, encoding: 'latin1' });
  const assertEqual = (): void => assert.equal(shell(LISTING, target), shell(LISTING));

  function connect(request: CopyRequest): Promise<Duplex> {
    const [near, far] = duplexPair();
    near.once('close', () => far.destroy());
    void rsyncCopier.serve(source, request, far);
    return Promise.resolve(near);
  }
  const pull = (pass: Pick<CopyPass, 'type'> & Partial<CopyPass>): Promise<Result<number>> =>
    rsyncCopier.pull(target, {
      connect,
      onProgress: () => undefined,
      signal: new AbortController().signal,
      ...pass,
    });

  before(async function () {
    skipBecause(this, 'rsync', await rsyncCopier.whyUnsupported());
  });
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'skein-copier-'));
    source = join(root, 'old volume\n[x]');
    target = join(root, 'new');
    for (const path of [source, target]) mkdirSync(path);
    writeFileSync(join(source, 'large'), randomBytes(4 << 20));
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  it('keeps modes, times, links, holes and unusual names, and follows no link out of the volume', async () => {
    writeFileSync(join(root, 'secret'), 'of the machine');
    shell(`chmod 2750 .; mkdir -m 700 empty; echo a > '-a b'; echo b > "$(printf 'line\\nbreak\\377')"; ln large twin
      ln -s ../secret out; mkfifo pipe; truncate -s 64M holes`);
    assert.equal(unwrap(await pull({ type: 'copy' })), 4);
    assertEqual();
    assert.equal(shell('du -k holes', target), '0\tholes\n');
  });

  for (const request of [{}, { changedWithinMs: 60_000 }])
    it(`stops serving ${JSON.stringify(request)} on a stream that was cut before it began`, async () => {
      const [stream] = duplexPair();
      await once(stream.destroy(), 'close');
      assert.equal((await rsyncCopier.serve(source, request, stream)).ok, false);
    });

  it('reports a full disk as such', async function () {
    needsRoot(this);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', target]);
    try {
      const pulled = await pull({ type: 'copy' });
      assert.equal(!pulled.ok && pulled.error.code, 'too-large');
    } finally {
      execFileSync('umount', ['--lazy', target]);
    }
  });

  it('sends only differences, and deletes what the old volume no longer has', async () => {
    shell('mkdir gone; echo a > gone/file; echo a > renamed');
    unwrap(await pull({ type: 'copy' }));
    shell('rm -r gone; mv renamed gone');
    assert.equal(unwrap(await pull({ type: 'copy' })), 1);
    assertEqual();
  });

  for (const changedWithinMs of [undefined, 60_000])
    it(`finds a change that kept the size and the time, among ${changedWithinMs ? 'recent' : 'all'} files`, async () => {
      unwrap(await pull({ type: 'copy' }));
      shell(
        'touch -r large ../time; echo changed | dd of=large conv=notrunc 2>&1; touch -r ../time large',
      );
      assert.equal(unwrap(await pull({ type: 'copy' })), 0);
      assert.equal(unwrap(await pull({ type: 'verify', changedWithinMs })), 1);
      assert.equal(unwrap(await pull({ type: 'verify', changedWithinMs })), 0);
      assertEqual();
    });

  it('sends no more than the other side reads', async () => {
    let mostWaiting = 0;
    const slow = (request: CopyRequest): Promise<Duplex> => {
      const [near, far] = duplexPair();
      void rsyncCopier.serve(source, request, far);
      const paced = new Transform({
        transform: (chunk: Buffer, _encoding, done) => {
          mostWaiting = Math.max(mostWaiting, far.writableLength + near.readableLength);
          // Starting a process for each chunk is slower than rsync.
          execFile('true', () => done(null, chunk));
        },
      });
      const [copier, wire] = duplexPair();
      wire.pipe(near).pipe(paced).pipe(wire);
      return Promise.resolve(copier);
    };
    unwrap(await pull({ type: 'copy', connect: slow }));
    assertEqual();
    assert.ok(mostWaiting < 1 << 20, `${mostWaiting} bytes waited`);
  });

  it('reads the list of changed files as rsync takes it, and fails if its end is missing', async () => {
    unwrap(await pull({ type: 'copy' }));
    const [list, finder] = duplexPair();
    const cut = (request: CopyRequest): Promise<Duplex> => {
      if (request.changedWithinMs !== undefined) return Promise.resolve(list);
      finder.end('ge\0');
      return connect(request);
    };
    finder.resume().write('./large\0./lar');
    assert.equal((await pull({ type: 'verify', changedWithinMs: 1, connect: cut })).ok, false);
  });

  it('fails if the connection breaks, and completes the copy at the next attempt', async () => {
    const before = readFileSync(join(source, 'large'));
    const breaking = async (request: CopyRequest): Promise<Duplex> => {
      const stream = await connect(request);
      let received = 0;
      return stream
        .pause()
        .on('data', ({ length }: Buffer) => (received += length) > 1 << 20 && stream.destroy());
    };
    assert.equal((await pull({ type: 'copy', connect: breaking })).ok, false);
    assert.deepEqual(readFileSync(join(source, 'large')), before);
    unwrap(await pull({ type: 'copy' }));
    assertEqual();
  });
});
