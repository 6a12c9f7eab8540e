// A real HAProxy keeps all of its listeners through reloads, and gets back those that it has lost, and changes
// to a new program or library.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  symlinkSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  masterAt,
  sendCommand,
  type ProxyMaster,
} from '../../../../actors/node/ingress/haproxy/proxy-console.ts';
import { missingPackages } from '../../../debian-packages.ts';
import { skipBecause } from '../../../skip-because.ts';
import type { TestObject } from '../../../stored-objects.ts';
import { eventually } from '../../../until.ts';
import { createAuthority } from '../../api/certificates.ts';
import { createIngressScene, ingress, leading, nginx, type IngressScene } from './ingress-scene.ts';

const ADDRESSES = ['127.0.0.1', '::1'];

/** Another limit needs a reload. */
const limitedTo = (rate: number): TestObject =>
  ingress('shop', leading({ 'x.org/': 'a' }), nginx({ 'limit-rps': String(rate) }));

describe('the listeners of HAProxy on a dual-stack machine', () => {
  let scene: IngressScene;

  before(async function () {
    skipBecause(
      this,
      'haproxy',
      missingPackages([{ name: 'haproxy', holds: '/usr/sbin/haproxy' }]),
    );
    const hasIpv6 = networkInterfaces()['lo']?.some(({ address }) => address === '::1') === true;
    skipBecause(this, 'IPv6', hasIpv6 ? undefined : 'the loopback interface has no IPv6 address');
    const authority = await createAuthority();
    scene = await createIngressScene(
      await authority.issue('CN=nobody', 'server', ['nobody']),
      ADDRESSES,
    );
    await scene.pod('a');
  });
  after(() => scene?.close());

  const askAll = (): Promise<readonly number[]> =>
    Promise.all(ADDRESSES.map(async (host) => (await scene.ask('http://x.org/', { host })).status));

  it('accept connections in both families after each reload', async () => {
    for (const rate of [100, 200, 300]) {
      assert.ok((await scene.serve(limitedTo(rate))).ok);
      assert.deepEqual(await askAll(), [200, 200]);
    }
  });

  it('are opened again by a peer that finds them shut down', async () => {
    assert.ok((await scene.serve(limitedTo(100))).ok);
    await sendCommand(join(scene.directory, 'admin.sock'), 'disable frontend web');
    await assert.rejects(askAll(), { code: 'ECONNREFUSED' });
    scene.nextPeer();
    assert.ok((await scene.serve(limitedTo(100))).ok);
    assert.deepEqual(await askAll(), [200, 200]);
  });
});

describe('a HAProxy whose files a package update replaces', () => {
  const PROGRAM = '/usr/sbin/haproxy';
  const path = process.env['PATH'];
  let scene: IngressScene;
  let directory: string;
  const install = (name: string, content: Buffer | string): void => {
    writeFileSync(join(directory, 'new'), content, { mode: 0o755 });
    renameSync(join(directory, 'new'), join(directory, name));
  };
  const master = async (): Promise<ProxyMaster> =>
    (await eventually(
      () => masterAt(join(scene.directory, 'master.sock')),
      (found) => found !== undefined,
    ))!;
  const runsDeleted = async (): Promise<readonly boolean[]> => {
    const { pid, worker } = await master();
    return [pid, worker].map((one) =>
      readFileSync(`/proc/${one}/maps`, 'utf8')
        .split('\n')
        .some((line) => line.includes(directory) && line.endsWith('(deleted)')),
    );
  };
  /** Serves the same site again, as the actor does each minute, under a stream of requests. */
  const poll = async (): Promise<void> => {
    const progress = { isServed: false };
    const served = scene.serve(limitedTo(100_000)).finally(() => (progress.isServed = true));
    do assert.equal((await scene.ask('http://x.org/')).status, 200);
    while (!progress.isServed);
    assert.ok((await served).ok);
  };

  before(async function () {
    skipBecause(this, 'haproxy', missingPackages([{ name: 'haproxy', holds: PROGRAM }]));
    directory = mkdtempSync(join(tmpdir(), 'haproxy-files-'));
    // The program finds this copy of a library first: its own name for the library becomes a relative path.
    const [, library] = /=> (\S+\/libcrypt\.so\.1)/.exec(
      execFileSync('/usr/bin/ldd', [PROGRAM], { encoding: 'utf8' }),
    )!;
    copyFileSync(library!, join(directory, 'c.so'));
    install('haproxy', withOwnLibrary());
    process.env['PATH'] = `${directory}:${path}`;
    const authority = await createAuthority();
    scene = await createIngressScene(await authority.issue('CN=nobody', 'server', ['nobody']));
    symlinkSync(join(directory, 'c.so'), join(scene.directory, 'c.so'));
    await scene.pod('a');
    assert.ok((await scene.serve(limitedTo(100_000))).ok);
  });
  after(async () => {
    process.env['PATH'] = path;
    await scene?.close();
    if (scene !== undefined) rmSync(directory, { recursive: true });
  });

  function withOwnLibrary(): Buffer {
    const program = readFileSync(PROGRAM);
    program.write('./c.so\0', program.indexOf('libcrypt.so.1\0'));
    return program;
  }

  for (const name of ['haproxy', 'c.so'])
    it(`changes to the new ${name} with one reload, and fails no request`, async () => {
      const { reloads } = await master();
      install(name, readFileSync(join(directory, name)));
      assert.deepEqual(await runsDeleted(), [true, true]);
      await poll();
      await poll();
      assert.deepEqual(await runsDeleted(), [false, false]);
      assert.equal((await master()).reloads, reloads + 1);
    });

  it('keeps serving while they are broken or missing, says so, and changes once they work', async () => {
    for (const [name, content] of [
      ['haproxy', ''],
      ['haproxy', undefined],
      ['c.so', 'half'],
    ] as const) {
      const whole = readFileSync(join(directory, name));
      if (content === undefined) rmSync(join(directory, name));
      else install(name, content);
      scene.nextPeer();
      assert.ok(!(await scene.serve(limitedTo(200_000))).ok);
      await poll();
      assert.match(scene.programProblem() ?? '', /haproxy does not run/);
      install(name, whole);
      await poll();
      assert.deepEqual([scene.programProblem(), await runsDeleted()], [undefined, [false, false]]);
    }
  });
});
