// The crash of a keeper kills no pod and lifts no fence.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sinceBootMs } from '../../../../actors/node/containers/keeper/deadline.ts';
import type { ContainerConfig } from '../../../../actors/node/containers/driver/container-config.ts';
import type { ContainerStatus } from '../../../../actors/node/containers/driver/container-driver.ts';
import type { ProcessIdentity } from '../../../../actors/node/containers/keeper/keeper-protocol.ts';
import {
  WATCHDOG_RECORD,
  KEEPER_CONFIG,
} from '../../../../actors/node/containers/keeper/pod-files.ts';
import { isAlive } from '../../../../actors/node/containers/keeper/process-identity.ts';
import { readRecord } from '../../../../actors/node/containers/keeper/record-file.ts';
import { markedProcesses } from '../../../../actors/node/containers/keeper/stray-processes.ts';
import { findKeeper } from '../../../../actors/node/containers/process/keeper-launcher.ts';
import { createLocalPodStreams } from '../../../../actors/node/containers/streams/local-pod-streams.ts';
import { HANG_MS } from '../../../timeouts.ts';
import { needsLinux } from '../../../skip-because.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { makeProcessHarness, type ProcessHarness } from './process-driver-harness.ts';

const allLog = { container: 'main', follow: false, previous: false, timestamps: false };
const NEVER_MS = 3_600_000;
const SOON_MS = 1_500;

describe('a keeper that is killed', function () {
  let harness: ProcessHarness;
  let pod: ReturnType<typeof podConfig>;
  beforeEach(async function () {
    harness = await makeProcessHarness();
    pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
  });
  before(function () {
    needsLinux(this);
  });
  afterEach(() => harness.close());

  const inPod = (...names: string[]): string => join(harness.podPath(pod.uid), ...names);
  const keeper = (): ProcessIdentity | undefined => findKeeper(inPod()).living;
  const fuse = (): ProcessIdentity => readRecord(inPod(WATCHDOG_RECORD)) as ProcessIdentity;
  const processes = (): Promise<readonly number[]> => markedProcesses(`${pod.uid}/`);
  const until = (holds: () => boolean | Promise<boolean>): Promise<void> =>
    harness.until(async () => holds());
  const status = async (): Promise<ContainerStatus> =>
    valueOf(await harness.driver().containers(pod.uid))[0]!;
  const log = async (): Promise<string> => {
    const streams = createLocalPodStreams(harness.driver());
    return text(valueOf(await streams.logs({ node: 'here', uid: pod.uid }, allLog)));
  };
  const untilLog = (wanted: string): Promise<void> =>
    harness.until(async () => (await log()) === wanted);
  const end = async (one: ProcessIdentity): Promise<void> => {
    process.kill(one.pid, 'SIGKILL');
    await until(() => !isAlive(one));
  };
  const start = async (script: string, more: Partial<ContainerConfig> = {}): Promise<string> => {
    const config = { ...containerConfig(pod, ['sh', '-c', `echo ready; ${script}`]), ...more };
    const id = valueOf(await harness.driver().createContainer(config));
    valueOf(await harness.driver().startContainer(id));
    await untilLog('ready\n');
    return id;
  };
  const reasonOfEnd = async (): Promise<string | undefined> => {
    await harness.until(async () => (await status()).state === 'exited');
    await until(async () => (await processes()).length === 0);
    return (await status()).exit?.reason;
  };

  it('leaves its container running, and the next logs what was written meanwhile', async () => {
    const work = join(harness.directory, 'work', pod.uid);
    const id = await start(
      'until [ -e go ]; do sleep 0.02; done; echo unheard; : > said; exec sleep 1000',
    );
    const { startedAtMs } = await status();
    await harness.driver().close();
    await end(keeper()!);
    writeFileSync(join(work, 'go'), '');
    await until(() => existsSync(join(work, 'said')));
    await harness.crashPeer();
    await untilLog('ready\nunheard\n');
    assert.deepEqual(
      [(await status()).state, (await status()).startedAtMs],
      ['running', startedAtMs],
    );
    valueOf(await harness.driver().stopContainer(id, HANG_MS));
    assert.equal(await reasonOfEnd(), 'ContainerStatusUnknown');
  });

  it('is replaced by its peer each time, and the input of its container stays open', async () => {
    const id = await start('exec cat', { stdin: true });
    for (let crash = 0; crash < 2; crash++) {
      await end(keeper()!);
      await harness.until(async () => keeper() !== undefined);
      await harness.until(async () => (await harness.driver().runPod(pod)).ok);
    }
    const attached = valueOf(await harness.driver().attach(id, true));
    attached.stdin.write('still here\n');
    await untilLog('ready\nstill here\n');
    attached.kill();
  });

  it('takes down a container whose output no other keeper can read, as in the first release', async () => {
    await start('exec sleep 1000');
    rmSync(inPod('instances', 'main_0', 'stdout'));
    await end(keeper()!);
    assert.equal(await reasonOfEnd(), 'ContainerStatusUnknown');
  });

  describe('while its pod has a deadline and its peer is dead', () => {
    const startWriter = async (script: string, remainingMs: number): Promise<void> => {
      valueOf(await harness.driver().setDeadline(pod.uid, sinceBootMs() + NEVER_MS));
      await start(script);
      valueOf(await harness.driver().setDeadline(pod.uid, sinceBootMs() + remainingMs));
      await harness.driver().close();
    };

    it('is replaced by its watchdog, and the pod keeps running', async () => {
      await startWriter('exec sleep 1000', NEVER_MS);
      const before = await processes();
      // Killing the fuse first does not help, because the keeper starts another.
      await end(fuse());
      await until(() => isAlive(fuse()));
      const burning = fuse();
      await end(keeper()!);
      await until(() => !isAlive(burning));
      assert.ok(isAlive(fuse()));
      await harness.crashPeer();
      assert.equal((await status()).state, 'running');
      assert.deepEqual(await processes(), before);
    });

    it('has the pod killed at that deadline, including processes that left its group', async () => {
      await startWriter('setsid sleep 1000 & sleep 1000', SOON_MS);
      await end(keeper()!);
      await until(async () => (await processes()).length === 0);
      await harness.crashPeer();
      assert.notEqual(await reasonOfEnd(), undefined);
    });

    it('lets the pod end at that deadline even if no other keeper can start', async () => {
      await startWriter('exec sleep 1000', SOON_MS);
      const config = readFileSync(inPod(KEEPER_CONFIG));
      rmSync(inPod(KEEPER_CONFIG));
      await end(keeper()!);
      await until(async () => (await processes()).length === 0);
      writeFileSync(inPod(KEEPER_CONFIG), config);
      await harness.crashPeer();
      assert.notEqual(await reasonOfEnd(), undefined);
    });

    it('together with its watchdog, has the pod stopped by the next keeper, which does not know the deadline', async () => {
      await startWriter('exec sleep 1000', NEVER_MS);
      const stopped = keeper()!;
      process.kill(stopped.pid, 'SIGSTOP');
      await end(fuse());
      await end(stopped);
      await harness.crashPeer();
      assert.equal(await reasonOfEnd(), 'ContainerStatusUnknown');
    });
  });
});
