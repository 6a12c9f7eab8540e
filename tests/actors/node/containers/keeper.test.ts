// Keepers: they outlive their peers, nothing is started twice, nothing of log or exit is lost.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { ContainerStatus } from '../../../../actors/node/containers/driver/container-driver.ts';
import { claimRecord } from '../../../../actors/node/containers/keeper/record-file.ts';
import {
  findKeeper,
  launchKeeper,
} from '../../../../actors/node/containers/process/keeper-launcher.ts';
import { createLocalPodStreams } from '../../../../actors/node/containers/streams/local-pod-streams.ts';
import { isAlive } from '../../../../actors/node/containers/keeper/process-identity.ts';
import {
  INSTANCE_VARIABLE,
  markedProcesses,
} from '../../../../actors/node/containers/keeper/stray-processes.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { makeProcessHarness, type ProcessHarness } from './process-driver-harness.ts';
import { untilFirstWords } from '../../../first-words.ts';
import { HANG_MS } from '../../../timeouts.ts';
import { needsLinux } from '../../../skip-because.ts';

const PEER = fileURLToPath(new URL('./peer-process.js', import.meta.url));
const allLog = { container: 'main', follow: false, previous: false, timestamps: false };

describe('a keeper', function () {
  let harness: ProcessHarness;
  beforeEach(async () => {
    harness = await makeProcessHarness();
  });
  afterEach(() => harness.close());

  const peer = (uid: string, script: string, dieAfter = ''): ChildProcess =>
    spawn(process.execPath, [PEER, harness.directory, uid, script, dieAfter], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
  const statusOf = async (uid: string): Promise<ContainerStatus | undefined> =>
    valueOf(await harness.driver().containers(uid)).at(-1);
  const logOf = async (uid: string): Promise<string> => {
    const streams = createLocalPodStreams(harness.driver());
    return text(valueOf(await streams.logs({ node: 'here', uid }, allLog)));
  };
  const untilExited = (uid: string): Promise<void> =>
    harness.until(async () => (await statusOf(uid))?.state === 'exited');
  const keeperOf = (uid: string): number => findKeeper(harness.podPath(uid)).living!.pid;

  it('outlives a peer that is killed, with no line and no exit code lost', async () => {
    const { uid } = podConfig();
    const flag = join(harness.directory, 'go');
    const count = 2_000;
    // Half of its output before its peer is killed, half while there is none.
    const script = `i=0; while [ $i -lt ${count} ]; do i=$((i+1)); echo line $i; [ $i -eq 1000 ] && while [ ! -e ${flag} ]; do sleep 0.02; done; done; exit 42`;
    const child = peer(uid, script);
    await untilFirstWords(child);
    const keeper = keeperOf(uid);
    child.kill('SIGKILL');
    await once(child, 'exit');
    writeFileSync(flag, '');
    await harness.crashPeer();
    assert.equal((await statusOf(uid))?.attempt, 0);
    await untilExited(uid);
    assert.equal((await statusOf(uid))?.exit?.exitCode, 42);
    const expected = Array.from({ length: count }, (_, i) => `line ${i + 1}\n`).join('');
    assert.equal(await logOf(uid), expected);
    assert.equal(keeperOf(uid), keeper);
  });

  for (const moment of ['launch', 'start']) {
    it(`is not duplicated, and starts its container once, when its peer dies at the ${moment}`, async () => {
      const { uid } = podConfig();
      const child = peer(uid, 'echo once; sleep 1000', moment);
      await once(child, 'exit');
      // The keeper may still be on its way: the next peer comes as soon as it can.
      await harness.crashPeer();
      const driver = harness.driver();
      const pod = { uid, name: 'p', namespace: 'd', hostname: 'p', ports: [], graceMs: 1_000 };
      valueOf(await driver.runPod(pod));
      const config = containerConfig(pod, ['sh', '-c', 'echo once; sleep 1000']);
      const id = valueOf(await driver.createContainer(config));
      valueOf(await driver.startContainer(id));
      await harness.until(async () => (await logOf(uid)) === 'once\n');
      assert.equal((await statusOf(uid))?.state, 'running');
      // Its shell prints before it starts the other process.
      await harness.until(async () => (await markedProcesses(`${uid}/`)).length === 2);
      assert.equal(await logOf(uid), 'once\n');
    });
  }

  it('is the only survivor of several that are started for a pod at the same time', async () => {
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const path = harness.podPath(pod.uid);
    const first = keeperOf(pod.uid);
    const { nextGeneration } = findKeeper(path);
    for (const generation of [nextGeneration, nextGeneration, nextGeneration - 1]) {
      assert.ok((await launchKeeper(path, generation)).ok);
    }
    assert.equal(keeperOf(pod.uid), first);
    assert.equal(readdirSync(path).filter((name) => name.endsWith('.claim')).length, 1);
  });

  it('distinguishes a process from a later one with the same pid', async () => {
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const { living } = findKeeper(harness.podPath(pod.uid));
    assert.ok(isAlive(living!));
    assert.ok(!isAlive({ ...living!, startTime: '1' }));
    assert.ok(!isAlive({ ...living!, bootId: 'another boot' }));
  });

  it('restricts its directory to its own user, and rejects invalid requests', async () => {
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const path = harness.podPath(pod.uid);
    assert.equal(statSync(path).mode & 0o777, 0o700);
    assert.equal(statSync(join(path, 'keeper.sock')).mode & 0o077, 0);
    const socket = connect(join(path, 'keeper.sock'));
    socket.on('error', () => {});
    socket.write('this is no request\n');
    await once(socket, 'close');
    assert.ok(findKeeper(path).living !== undefined);
  });

  it('kills the whole process group with its container, and processes that left the group too', async () => {
    const pod = podConfig();
    const driver = harness.driver();
    valueOf(await driver.runPod(pod));
    const script = 'sleep 1001 & setsid sleep 1002 & exec sleep 1003';
    const id = valueOf(await driver.createContainer(containerConfig(pod, ['sh', '-c', script])));
    valueOf(await driver.startContainer(id));
    await harness.until(async () => (await markedProcesses(`${pod.uid}/`)).length === 3);
    valueOf(await driver.stopContainer(id, HANG_MS));
    assert.equal((await statusOf(pod.uid))?.exit?.exitCode, 143);
    // They were sent SIGKILL; on a busy machine dying takes a moment.
    await harness.until(async () => (await markedProcesses(`${pod.uid}/`)).length === 0);
  });

  it('recognises its processes even while they exec', async function () {
    needsLinux(this);
    const { uid } = podConfig();
    const script = join(harness.directory, 'again.sh');
    writeFileSync(script, 'exec sh "$0"');
    const env = { PATH: process.env['PATH'], [INSTANCE_VARIABLE]: `${uid}/main_0` };
    const child = spawn('sh', [script], { env, stdio: 'ignore' });
    try {
      for (let inspect = 0; inspect < 50; inspect++) {
        assert.deepEqual(await markedProcesses(`${uid}/`), [child.pid]);
      }
    } finally {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
  });

  it('lets a container open its output by name', async function () {
    needsLinux(this);
    const pod = podConfig();
    const driver = harness.driver();
    valueOf(await driver.runPod(pod));
    const config = containerConfig(pod, ['sh', '-c', 'echo by name > /dev/stdout']);
    valueOf(await driver.startContainer(valueOf(await driver.createContainer(config))));
    await untilExited(pod.uid);
    assert.equal(await logOf(pod.uid), 'by name\n');
  });

  it('shortens the grace period of a stop in progress on request', async () => {
    const pod = podConfig();
    const driver = harness.driver();
    valueOf(await driver.runPod(pod));
    const id = valueOf(
      await driver.createContainer(containerConfig(pod, harness.programs.ignoresTerm)),
    );
    valueOf(await driver.startContainer(id));
    await harness.until(async () => harness.isReady((await statusOf(pod.uid))!));
    const slow = driver.stopContainer(id, 60_000);
    valueOf(await driver.stopContainer(id, 100));
    valueOf(await slow);
    assert.equal((await statusOf(pod.uid))?.exit?.exitCode, 137);
  });

  it('lets only one of several claimants claim a record', () => {
    const path = join(harness.directory, 'claim');
    assert.ok(claimRecord(path, { by: 1 }));
    assert.ok(!claimRecord(path, { by: 2 }));
    assert.equal(readFileSync(path, 'utf8'), '{"by":1}\n');
    assert.deepEqual(
      readdirSync(harness.directory).filter((name) => name.endsWith('.tmp')),
      [],
    );
    assert.ok(existsSync(path));
  });
});
