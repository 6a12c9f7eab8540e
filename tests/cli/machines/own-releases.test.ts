// The executables that a laptop makes for machines. acceptance/mac-laptop.long.test.ts installs and upgrades with them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appendNote, segmentsOf } from '../../../cli/machines/executable/elf.ts';
import { NODE_VERSION } from '../../../cli/machines/executable/linux-node.ts';
import { releaseFinder } from '../../../cli/machines/releases.ts';
import { checkNoDowngrade, neededArchitectures } from '../../../cli/machines/upgrade-needs.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';
import { temporaryDirectory } from '../../e2e/cluster.ts';
import { needsLinux } from '../../skip-because.ts';

describe('an executable that is made without an archive', () => {
  const tarball = `node-linux-arm64-${NODE_VERSION}.tgz`;
  let home = '';
  let remove = (): void => undefined;
  beforeEach(() => void ({ path: home, remove } = temporaryDirectory()));
  afterEach(() => remove());

  /** `npm` is the script that stands in for that program. */
  async function assertRefused(npm: string | undefined, reason: RegExp): Promise<void> {
    if (npm !== undefined) writeFileSync(join(home, 'npm'), `#!/bin/sh\n${npm}`, { mode: 0o755 });
    const terminal: Partial<Terminal> = {
      home,
      directory: home,
      environment: { PATH: home },
      err: () => undefined,
      interrupted: new AbortController().signal,
    };
    await assert.rejects(releaseFinder([], terminal as Terminal)('arm64'), ({ message }: Error) => {
      assert.match(message, reason);
      assert.match(message, /name skein-\S+-linux-arm64\.tar\.gz with --archive/);
      return true;
    });
  }

  it('is refused without npm', () => assertRefused(undefined, /needs npm, which is not installed/));

  it("is refused with npm's own error if the download fails", () =>
    assertRefused(
      'echo "npm error code ENOTFOUND" >&2; exit 1',
      /failed:\nnpm error code ENOTFOUND/,
    ));

  it('is refused if the download has another hash, which is not cached', async () => {
    await assertRefused(`echo other > ${tarball}`, /does not have the pinned hash/);
    assert.deepEqual(readdirSync(join(home, '.cache/skein')), []);
  });

  it('is not made of a cached file that has another hash', async () => {
    mkdirSync(join(home, '.cache/skein'), { recursive: true });
    writeFileSync(join(home, '.cache/skein', tarball), 'other');
    await assertRefused('exit 1', /the download of \S+ failed/);
  });

  it('still runs with the note that is appended to it', function () {
    needsLinux(this);
    const extended = appendNote(readFileSync('/bin/sh'), 'NAME', Buffer.from('content'));
    const { offset, fileBytes } = segmentsOf(extended).at(-1)!;
    const note = extended.toString('latin1', offset, offset + fileBytes);
    assert.equal(note, '\x05\0\0\0\x07\0\0\0\0\0\0\0NAME\0\0\0\0content\0');
    writeFileSync(join(home, 'sh'), extended, { mode: 0o755 });
    assert.equal(execFileSync(join(home, 'sh'), ['-c', 'echo runs']).toString(), 'runs\n');
  });
});

describe("an upgrade to this program's version", () => {
  const peer = (name: string, version?: string) => ({ metadata: { name }, status: { version } });
  const node = (name: string, architecture: string) =>
    ({ metadata: { name }, status: { nodeInfo: { architecture } } }) as never;

  it('is refused if any peer runs a later version', () => {
    checkNoDowngrade('0.10.0', [peer('m1', '0.9.0'), peer('m2', '0.10.0'), peer('m3')]);
    assert.throws(
      () => checkNoDowngrade('0.9.0', [peer('m1', '0.9.0'), peer('m2', '0.10.0')]),
      /m2 runs Skein 0\.10\.0, and this program is only 0\.9\.0\..* --archive/,
    );
  });

  it('needs the architectures of the Nodes, and both for a witness', () => {
    const nodes = [node('m1', 'amd64'), node('m2', 'amd64'), node('m3', 'arm64')];
    const neededFor = (...names: string[]): readonly string[] =>
      neededArchitectures(
        names.map((name) => peer(name)),
        nodes,
      );
    assert.deepEqual(neededFor('m1', 'm2'), ['x64']);
    assert.deepEqual(neededFor('m3', 'm1'), ['arm64', 'x64']);
    assert.deepEqual(neededFor('m1', 'witness'), ['x64', 'arm64']);
  });
});
