// The cri driver when its engine is killed, hangs or fails: pods keep running, errors give the reason, and nothing is
// started twice.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, readlinkSync, statfsSync, writeFileSync } from 'node:fs';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { sinceBootMs } from '../../../../actors/node/containers/keeper/deadline.ts';
import {
  createContainerdClient,
  type NamedImage,
} from '../../../../actors/node/containers/cri/containerd-client.ts';
import { nameImage } from '../../../../actors/node/containers/cri/containerd-content.ts';
import type { CriDriverOptions } from '../../../../actors/node/containers/cri/cri-container-driver.ts';
import { readFencedPod } from '../../../../actors/node/containers/cri/fence/fence-files.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import {
  containedProcesses,
  textOf,
} from '../../../../actors/node/containers/cri/fence/pod-processes.ts';
import type {
  ContainerDriver,
  ContainerStatus,
} from '../../../../actors/node/containers/driver/container-driver.ts';
import type { RegistryCredentials } from '../../../../actors/objects/images/image-store.ts';
import { listProcesses } from '../../../../runtime/index.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import { makeCriHarness, type CriHarness } from './cri-driver-harness.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';

const LIMIT_MS = 60_000;

describe('the cri driver with a failing engine', function () {
  let machine: Machine;
  let harness: CriHarness;
  let driver: ContainerDriver;
  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());
  const begin = async (options: Partial<CriDriverOptions> = {}): Promise<void> => {
    harness = await makeCriHarness(machine, options);
    driver = harness.driver();
  };
  beforeEach(() => begin());
  afterEach(() => harness.close());

  const start = async (
    command: readonly string[],
    changes: Partial<PodConfig> = {},
  ): Promise<{ uid: string; id: string }> => {
    const pod = podConfig(changes);
    valueOf(await driver.runPod(pod));
    const config = containerConfig(pod, command, { image: harness.image });
    const id = valueOf(await driver.createContainer(config));
    valueOf(await driver.startContainer(id));
    return { uid: pod.uid, id };
  };
  const statusOf = async (id: string): Promise<ContainerStatus> =>
    valueOf(await driver.containers()).find((status) => status.id === id)!;
  const refusal = (result: { ok: boolean; error?: { code: string } }): string =>
    result.ok ? 'ok' : result.error!.code;

  it('keeps working while the engine is dead, and learns how containers exited meanwhile', async () => {
    const lasting = await start(harness.programs.runsUntilStopped);
    const brief = await start(['sh', '-c', 'sleep 1; exit 9']);
    await machine.engine.kill();
    assert.equal(refusal(await driver.runPod(podConfig())), 'unavailable');
    assert.equal(refusal(await driver.stopContainer(lasting.id, 0)), 'unavailable');
    assert.equal((await statusOf(lasting.id)).state, 'running');
    const { startedAtMs } = await statusOf(lasting.id);
    await harness.until(async () => (await containedProcesses([brief.id])).length === 0);
    await machine.engine.start();
    await harness.until(async () => (await statusOf(brief.id)).state === 'exited');
    assert.equal((await statusOf(brief.id)).exit?.exitCode, 9);
    assert.deepEqual(
      [(await statusOf(lasting.id)).state, (await statusOf(lasting.id)).startedAtMs],
      ['running', startedAtMs],
    );
    valueOf(await driver.stopContainer(lasting.id, 5_000));
  });

  for (const [fault, begins, ends, isPeerDown] of [
    ['is dead', 'kill', 'start', false],
    ['hangs', 'freeze', 'thaw', false],
    ['and the peer are dead', 'kill', 'start', true],
    ['hangs and the peer is dead', 'freeze', 'thaw', true],
  ] as const)
    it(`lets a container write more than its pipes hold while the engine ${fault}, and logs every line`, async () => {
      await harness.close();
      await begin({ responseTimeoutMs: 2_000 });
      const count = 50_000;
      const onSignal = `seq ${count}; seq ${count} >&2; echo last`;
      const script = `trap '${onSignal}' USR1; trap 'echo back' USR2; echo ready; while :; do sleep 0.1; done`;
      const { id } = await start(['sh', '-c', script]);
      const { logPath } = await statusOf(id);
      const output = (stream: string): string =>
        [...readFileSync(logPath, 'utf8').matchAll(/^\S+ (\w+) ([FP]) (.*)\n/gm)]
          .filter(([, name]) => name === stream)
          .map(([, , tag, text]) => (tag === 'F' ? `${text}\n` : text))
          .join('');
      await harness.until(async () => output('stdout') === 'ready\n');
      const shell = Math.min(...(await containedProcesses([id])));
      if (isPeerDown) await driver.close();
      await machine.engine[begins]();
      try {
        // A peer that starts now cannot take over.
        if (isPeerDown) await assert.rejects(harness.crashPeer());
        process.kill(shell, 'SIGUSR1');
        // An engine that returns reads beside the relay for a moment, so both pipes must be empty by then.
        await harness.until(async () => output('stdout').endsWith('last\n'));
        await harness.until(async () => output('stderr').endsWith(`\n${count}\n`));
      } finally {
        await machine.engine[ends]();
      }
      const startsPeer = (): Promise<boolean> =>
        harness.crashPeer().then(
          () => true,
          () => false,
        );
      if (isPeerDown) await harness.until(startsPeer);
      driver = harness.driver();
      await harness.until(async () => (await driver.engine!()).ok);
      await harness.until(async () => (await relayProcesses(harness.directory)).length === 0);
      process.kill(shell, 'SIGUSR2');
      await harness.until(async () => output('stdout').endsWith('back\n'));
      const numbers = Array.from({ length: count }, (_, index) => `${index + 1}\n`).join('');
      assert.ok(output('stdout') === `ready\n${numbers}last\nback\n`);
      assert.ok(output('stderr') === numbers);
    });

  it('reports a timeout while the engine hangs, and creates a pod only once when it resumes', async () => {
    await harness.close();
    // Only here: an engine that works may take longer on a busy machine.
    await begin({ responseTimeoutMs: 2_000 });
    const pod = podConfig();
    await machine.engine.freeze();
    const asked = driver.runPod(pod);
    const images = await driver.images!.list();
    assert.ok(!images.ok);
    assert.match(images.error.message, /did not answer ListImages within \d+ ms/);
    machine.engine.thaw();
    const made = valueOf(await asked);
    assert.deepEqual(valueOf(await driver.runPod(pod)), made);
    assert.equal(valueOf(await driver.pods()).length, 1);
  });

  it('creates a container while CRI still lists a deleted name of its image', async () => {
    const containerd = createContainerdClient(machine.socket);
    const found = valueOf(await containerd.call('getImage', { name: harness.image }));
    const { target } = (found as { readonly image: NamedImage }).image;
    const pod = podConfig();
    valueOf(await driver.runPod(pod));
    const addName = async (name: string): Promise<void> => {
      valueOf(await nameImage(containerd, name, target));
      await harness.until(async () => valueOf(await driver.images!.find(name)) !== undefined);
    };
    const firstName = '0.invalid/temporary:1';
    try {
      await addName(firstName);
      // After an event that the CRI plugin cannot handle, it postpones those about the same name by a second.
      const missing = { ...target, digest: `sha256:${'0'.repeat(64)}` };
      valueOf(await nameImage(containerd, firstName, missing));
      await addName('z.invalid/later-event:1');
      valueOf(await containerd.call('deleteImage', { name: firstName }));
      const config = containerConfig(pod, ['true'], { image: harness.image });
      valueOf(await driver.createContainer(config));
    } finally {
      containerd.close();
    }
  });

  it("starts a container that is created during the slow start of its pod's other one", async () => {
    const at = (name: string): string => join(harness.directory, name);
    const slowRunc = `#!/bin/sh
      case "$*" in *' create '*) mv ${at('armed')} ${at('began')} 2>/dev/null && sleep 3;; esac
      exec /usr/sbin/runc "$@"`;
    writeFileSync(at('runc'), slowRunc, { mode: 0o755 });
    const { PATH } = process.env;
    await machine.engine.kill();
    process.env['PATH'] = `${harness.directory}:${PATH}`;
    await machine.engine.start().finally(() => (process.env['PATH'] = PATH));
    const pod = podConfig();
    await harness.until(async () => (await driver.runPod(pod)).ok);
    const launch = async (name: string): Promise<ContainerStatus> => {
      const config = containerConfig(pod, ['sleep', '1000'], { image: harness.image, name });
      const id = valueOf(await driver.createContainer(config));
      valueOf(await driver.startContainer(id));
      return statusOf(id);
    };
    writeFileSync(at('armed'), '');
    const first = launch('first');
    await harness.until(async () => existsSync(at('began')));
    for (const { state, exit } of await Promise.all([first, launch('second')]))
      assert.equal(state, 'running', JSON.stringify(exit));
  });

  it('reports a missing image, and an invalid image name', async () => {
    const images = driver.images!;
    assert.equal(valueOf(await images.find(machine.image('web:1'))), undefined);
    const missing = await images.pull(
      machine.image('busybox:1').replace('busybox', 'nobody'),
      undefined,
    );
    assert.equal(refusal(missing), 'not-found');
    assert.equal(refusal(await images.pull('No Such Name', undefined)), 'invalid');
    const pod = podConfig();
    valueOf(await driver.runPod(pod));
    const unreceived = containerConfig(pod, ['true'], { image: 'sha256:'.padEnd(71, '0') });
    assert.equal((await driver.createContainer(unreceived)).ok, false);
  });

  it('gives up a pull whose registry goes away in the middle, and succeeds when it is back', async () => {
    const image = machine.image('web:1');
    const torn = await startTearingRegistry(image);
    assert.equal(refusal(await driver.images!.pull(torn.image, undefined)), 'unavailable');
    assert.ok(torn.cuts() > 0);
    torn.close();
    await machine.registry.kill();
    assert.equal(refusal(await driver.images!.pull(image, undefined)), 'unavailable');
    await machine.registry.start();
    const pulled = valueOf(await driver.images!.pull(image, undefined));
    assert.deepEqual(pulled.tags, [image]);
    valueOf(await driver.images!.remove(pulled.id));
  });

  it('resumes a pull whose connection breaks', async () => {
    const shaky = await startTearingRegistry(machine.image('web:1'), 1);
    const pulled = valueOf(await driver.images!.pull(shaky.image, undefined));
    assert.match(shaky.ranges.join(), /^bytes=[1-9]\d*-/);
    valueOf(await driver.images!.remove(pulled.id));
    shaky.close();
  });

  it('pulls from a registry that requires authentication, with the right credentials only', async () => {
    const login = { username: 'crane', password: 'left:wing' };
    const locked = await startLockedRegistry(machine.image('web:1'), login);
    const pull = (credentials?: RegistryCredentials) =>
      driver.images!.pull(locked.image, credentials);
    assert.equal(refusal(await pull()), 'unauthorized');
    assert.equal(refusal(await pull({ ...login, password: 'right' })), 'unauthorized');
    valueOf(await driver.images!.remove(valueOf(await pull(login)).id));
    locked.close();
  });

  it('creates no pod while the disk is full, harms no running pod, and recovers once there is space', async () => {
    const neighbour = await start(harness.programs.runsUntilStopped);
    const { blocks, bsize } = statfsSync(machine.directory);
    const resize = (bytes: number): unknown =>
      execFileSync('mount', ['-o', `remount,size=${bytes}`, machine.directory], { stdio: 'pipe' });
    await harness.until(async () => {
      const { bfree } = statfsSync(machine.directory);
      try {
        resize((blocks - bfree) * bsize);
        return true;
      } catch {
        // Refused, because the engine has written since that check.
        return false;
      }
    });
    const pod = podConfig();
    try {
      const refused = await driver.runPod(pod);
      assert.ok(!refused.ok);
      assert.match(refused.error.message, /no space left on device/);
      assert.equal((await statusOf(neighbour.id)).state, 'running');
    } finally {
      resize(blocks * bsize);
    }
    valueOf(await driver.runPod(pod));
  });

  it('leaves nothing of a container whose processes have detached', async () => {
    const { id } = await start([
      'sh',
      '-c',
      'setsid sleep 1000 & (sleep 1000 &) ; sleep 0.1; exit 3',
    ]);
    await harness.until(async () => (await statusOf(id)).state === 'exited');
    assert.equal((await statusOf(id)).exit?.exitCode, 3);
    await harness.until(async () => (await containedProcesses([id])).length === 0);
  });

  it('says which runtime an engine does not have', async () => {
    const refused = await driver.runPod(podConfig({ runtimeHandler: 'microvm' }));
    assert.ok(!refused.ok);
    assert.equal(refused.error.code, 'invalid');
    assert.match(refused.error.message, /no runtime "microvm", which the pod's RuntimeClass names/);
  });

  it('kills a single writer at its deadline in a sandbox that replaced a lost one', async () => {
    const { uid } = await start(harness.programs.runsUntilStopped);
    valueOf(await driver.setDeadline(uid, sinceBootMs() + LIMIT_MS));
    const { config } = valueOf(await driver.pods()).find((pod) => pod.config.uid === uid)!;
    await harness.loseSandbox(uid);
    valueOf(await driver.stopPod(uid));
    valueOf(await driver.runPod(config));
    const next = containerConfig(config, harness.programs.ignoresTerm, {
      image: harness.image,
      attempt: 1,
    });
    const id = valueOf(await driver.createContainer(next));
    valueOf(await driver.startContainer(id));
    valueOf(await driver.setDeadline(uid, sinceBootMs() + 100));
    await harness.until(async () => (await statusOf(id)).state === 'exited');
    assert.equal((await statusOf(id)).exit?.reason, 'DeadlineExceeded');
  });

  it("kills a single writer through its pod's cgroup, at a deadline that was set on a full disk", async () => {
    const deadlines = join(harness.directory, 'deadlines');
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'skein-test', deadlines]);
    try {
      const cgroupParent = `/skein-test/pod${podConfig().uid}`;
      const { uid, id } = await start(harness.programs.ignoresTerm, { cgroupParent });
      valueOf(await driver.setDeadline(uid, sinceBootMs() + 10 * LIMIT_MS));
      assert.notEqual(readFencedPod(deadlines, uid)?.cgroup, undefined);
      const fill = (): void => writeFileSync(join(deadlines, 'ballast'), Buffer.alloc(1 << 20));
      assert.throws(fill, { code: 'ENOSPC' });
      valueOf(await driver.setDeadline(uid, sinceBootMs()));
      await harness.until(async () => (await statusOf(id)).state === 'exited');
    } finally {
      execFileSync('umount', ['--lazy', deadlines]);
    }
  });

  it('sends SIGTERM to a single writer before its deadline while its engine is dead', async () => {
    const { uid, id } = await start(harness.programs.runsUntilStopped);
    await harness.until(async () => harness.isReady(await statusOf(id)));
    await machine.engine.kill();
    valueOf(
      await driver.setDeadline(uid, sinceBootMs() + 10 * LIMIT_MS, {
        withinMs: 10 * LIMIT_MS,
        hooks: {},
      }),
    );
    await harness.until(async () => (await containedProcesses([id])).length === 0);
    await machine.engine.start();
    await harness.until(async () => (await statusOf(id)).state === 'exited');
    const { exit } = await statusOf(id);
    assert.deepEqual([exit?.exitCode, exit?.reason], [143, 'DeadlineExceeded']);
  });

  it('kills a single writer at its deadline while its engine is dead and its fence was killed', async () => {
    const { uid, id } = await start(harness.programs.ignoresTerm);
    // A fence may take long to start: it is there before time counts.
    valueOf(await driver.setDeadline(uid, sinceBootMs() + LIMIT_MS));
    await machine.engine.kill();
    valueOf(await driver.setDeadline(uid, sinceBootMs() + 1_500));
    process.kill(fencePid(harness.directory), 'SIGKILL');
    // Its processes are gone before anybody could ask the engine.
    const running = async (): Promise<boolean> => (await containedProcesses([id])).length > 0;
    assert.ok(await running());
    await harness.until(async () => !(await running()));
    await machine.engine.start();
    await harness.until(async () => (await statusOf(id)).state === 'exited');
    assert.equal((await statusOf(id)).exit?.reason, 'DeadlineExceeded');
  });
});

interface Front {
  /** The same image, asked for here. */
  readonly image: string;
  readonly close: () => void;
}

/** A proxy in front of an image's registry. `answer` handles each request or passes it on. */
async function startFront(
  image: string,
  answer: (asked: IncomingMessage, reply: ServerResponse, pass: Pass) => void,
): Promise<Front> {
  const [registry, name] = image.split('/') as [string, string];
  const server = createServer((asked, reply) => {
    const { method, url, headers } = asked;
    const { authorization: _, ...others } = headers;
    answer(asked, reply, (received) => {
      const passed = request(
        `http://${registry}${url}`,
        { method, headers: others },
        (answered) => {
          reply.writeHead(answered.statusCode!, answered.headers);
          received(answered);
        },
      );
      // A registry that goes meanwhile cuts this off too.
      passed.on('error', () => reply.destroy());
      passed.end();
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    image: `127.0.0.1:${port}/${name}`,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

type Pass = (received: (answered: IncomingMessage) => void) => void;

interface TearingRegistry extends Front {
  readonly cuts: () => number;
  /** Of blobs that were asked for in part. */
  readonly ranges: readonly string[];
}

/** A registry that goes away in the middle of every blob, at most so often. */
async function startTearingRegistry(image: string, mostCuts = Infinity): Promise<TearingRegistry> {
  let cuts = 0;
  const ranges: string[] = [];
  const front = await startFront(image, ({ url, headers }, reply, pass) =>
    pass((answered) => {
      if (headers.range !== undefined) ranges.push(headers.range);
      if (cuts >= mostCuts || !url!.includes('/blobs/')) {
        answered.pipe(reply);
        return;
      }
      answered.once('data', (chunk: Buffer) => {
        cuts++;
        reply.write(chunk.subarray(0, chunk.length / 2), () => reply.destroy());
        answered.destroy();
      });
    }),
  );
  return { ...front, cuts: () => cuts, ranges };
}

/** A registry that gives nothing without this name and password. */
const startLockedRegistry = (image: string, login: RegistryCredentials): Promise<Front> => {
  const key = `Basic ${Buffer.from(`${login.username}:${login.password}`).toString('base64')}`;
  return startFront(image, ({ headers }, reply, pass) => {
    if (headers.authorization === key) return pass((answered) => answered.pipe(reply));
    reply.writeHead(401, { 'www-authenticate': 'Basic realm="images"' }).end();
  });
};

const relayProcesses = (directory: string): Promise<readonly number[]> =>
  listProcesses((pid) => {
    const [, program = ''] = textOf(`/proc/${pid}/cmdline`).split('\0');
    const isRelay = program.endsWith('output-relay.js');
    return isRelay && readlinkSync(`/proc/${pid}/cwd`).startsWith(directory) ? pid : undefined;
  });

const fencePid = (directory: string): number =>
  (JSON.parse(readFileSync(join(directory, 'deadlines', 'claim'), 'utf8')) as { pid: number }).pid;
