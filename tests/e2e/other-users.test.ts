// The process driver where `npm start` usually runs: without root on a machine where root has run a peer, and on macOS.

import assert from 'node:assert/strict';
import { chmodSync, chownSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeCgroup } from '../../actors/node/containers/keeper/cgroup.ts';
import { PODS_CGROUP } from '../../actors/node/containers/manifest/pod-cgroup.ts';
import { PROGRAM } from '../program.ts';
import { skipBecause } from '../skip-because.ts';
import { temporaryDirectory } from './cluster.ts';
import { startSpoken } from './spoken-program.ts';

const NOBODY = 65_534;

/** Makes Node report macOS, with the little free memory that is usual there. */
const AS_MAC = `
Object.defineProperty(process, 'platform', { value: 'darwin' });
require('node:os').freemem = () => 80 * 2 ** 20;
require('node:module').syncBuiltinESMExports();`;

describe('npm start by a user without root', () => {
  let directory: ReturnType<typeof temporaryDirectory> | undefined;
  before(function () {
    const isRoot = process.platform === 'linux' && process.getuid?.() === 0;
    skipBecause(this, 'another user', isRoot ? undefined : 'only root on Linux can become one');
  });
  afterEach(() => directory?.remove());

  async function assertServes(preload: string): Promise<void> {
    directory = temporaryDirectory();
    const { path } = directory;
    const clone = join(path, 'a-clone-whose-path-is-too-long-for-a-socket');
    cpSync(dirname(PROGRAM), join(clone, 'dist/program'), { recursive: true });
    for (const name of ['package.json', 'examples'])
      cpSync(name, join(clone, name), { recursive: true });
    writeFileSync(join(path, 'preload.cjs'), preload);
    // The boot id of macOS.
    mkdirSync(join(path, 'bin'));
    writeFileSync(join(path, 'bin/sysctl'), '#!/bin/sh\necho 0\n', { mode: 0o755 });
    chmodSync(path, 0o755);
    chownSync(clone, NOBODY, NOBODY);
    const user = [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'];
    const demo = startSpoken(
      clone,
      'setpriv',
      [...user, process.execPath, 'dist/program/skein.js', 'first-flight'],
      {
        HOME: clone,
        PATH: `${path}/bin:${dirname(process.execPath)}:/usr/bin:/bin`,
        NODE_OPTIONS: `--require ${path}/preload.cjs`,
      },
    );
    try {
      await demo.says(/the service answers from 3 different pods/);
    } finally {
      demo.child.kill('SIGINT');
      await demo.exited;
    }
    assert.equal(await demo.exited, 0, demo.text());
  }

  it("runs pods where root's peer has left its cgroup", async () => {
    makeCgroup(PODS_CGROUP, {});
    await assertServes('');
  });

  it('runs pods on a system that says it is macOS', () => assertServes(AS_MAC));
});
