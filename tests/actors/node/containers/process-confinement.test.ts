// Confinement of pod processes: their user, their memory limit, and the reporting of out-of-memory kills.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { describe, it, type Context } from 'mocha';
import type {
  ContainerConfig,
  ContainerSecurity,
} from '../../../../actors/node/containers/driver/container-config.ts';
import type { ContainerExit } from '../../../../actors/node/containers/driver/container-driver.ts';
import {
  makeCgroup,
  deleteCgroup,
  isUnified,
} from '../../../../actors/node/containers/keeper/cgroup.ts';
import { spawnConfined } from '../../../../actors/node/containers/keeper/confined-spawn.ts';
import { createLocalPodStreams } from '../../../../actors/node/containers/streams/local-pod-streams.ts';
import { rightsOf } from '../../../../actors/node/containers/process/process-rights.ts';
import { needsLinux, needsRoot, skipBecause } from '../../../skip-because.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { makeProcessHarness, type ProcessHarness } from './process-driver-harness.ts';

const MIB = 1024 ** 2;
const TRIAL = '/skein-trial';

describe('rights of a process', () => {
  const podUser = { uid: 5_000, gid: 5_000 };
  const refused = (security: ContainerSecurity): unknown => rightsOf(security, podUser);

  it("are the pod's user, with what its container asks for instead", () => {
    assert.deepEqual(rightsOf({}, podUser), {
      rights: { user: podUser, groups: [], hasNoNewPrivileges: false },
      unmet: [],
    });
    const asked = { user: 7, group: 8, supplementalGroups: [9], hasNoNewPrivileges: true };
    assert.deepEqual(rightsOf(asked, podUser), {
      rights: { user: { uid: 7, gid: 8 }, groups: [5_000, 9], hasNoNewPrivileges: true },
      unmet: [],
    });
  });

  it('are never more than a process can be trusted with', () => {
    assert.match(String(refused({ isPrivileged: true })), /asks for privileged/);
    assert.match(String(refused({ addedCapabilities: ['NET_ADMIN'] })), /capabilities\.add/);
    assert.equal(typeof refused({ addedCapabilities: ['SYS_PTRACE'] }), 'object');
    assert.match(String(refused({ user: 0 })), /runAsUser: 0/);
    assert.match(String(refused({ supplementalGroups: [0] })), /the group 0/);
  });

  it('are reported where they differ from the request', () => {
    const careful: ContainerSecurity = { hasReadOnlyRoot: true, seccomp: 'runtime-default' };
    const granted = rightsOf({ ...careful, user: 7 }, undefined);
    assert.ok(typeof granted !== 'string');
    assert.deepEqual(granted.unmet, ['readOnlyRootFilesystem', 'seccompProfile', 'runAsUser']);
  });
});

/** Creates the cgroup for a test's pod, and skips the test if cgroups are unavailable. */
function makeTrial(context: Context, memoryLimitBytes: number): void {
  try {
    makeCgroup(TRIAL, { memoryLimitBytes });
  } catch (error) {
    skipBecause(context, 'control groups', (error as Error).message);
  }
}

describe('a confined process', function () {
  let harness: ProcessHarness;

  before(function () {
    needsLinux(this);
    needsRoot(this);
  });
  beforeEach(async () => {
    harness = await makeProcessHarness();
  });
  afterEach(() => harness?.close());

  /** Runs a command to completion in a pod with a cgroup. */
  const run = async (
    script: string,
    changes: Partial<ContainerConfig>,
  ): Promise<{
    readonly exit: ContainerExit;
    readonly output: string;
    readonly parent: string;
  }> => {
    const driver = harness.driver();
    const base = podConfig();
    const parent = `${TRIAL}/pod${base.uid}`;
    const pod = { ...base, cgroupParent: parent, cpuShares: 2, forbidsSwap: true };
    valueOf(await driver.runPod(pod));
    const config = containerConfig(pod, ['sh', '-c', script], changes);
    const id = valueOf(await driver.createContainer(config));
    valueOf(await driver.startContainer(id));
    const status = async () => valueOf(await driver.containers(pod.uid))[0]!;
    await harness.until(async () => (await status()).state === 'exited');
    const options = { container: '', follow: false, previous: false, timestamps: false };
    const log = await createLocalPodStreams(driver).logs({ node: '', uid: pod.uid }, options);
    const output = await text(valueOf(log));
    const { exit } = await status();
    valueOf(await driver.removePod(pod.uid));
    return { exit: exit!, output, parent };
  };

  it('runs as the user and with the groups of its manifest, and gains no privileges', async () => {
    const security = {
      user: 4_711,
      group: 4_712,
      supplementalGroups: [9],
      hasNoNewPrivileges: true,
    };
    const { output } = await run(
      'id -u; id -g; id -G; grep NoNewPrivs /proc/self/status; pwd -P >/dev/null && touch mine && echo wrote',
      {
        security,
      },
    );
    const [uid, gid, groups, privileges, wrote] = output.trim().split('\n');
    assert.deepEqual([uid, gid], ['4711', '4712']);
    assert.ok(groups!.split(' ').includes('9'));
    assert.match(privileges!, /NoNewPrivs:\s+1/);
    assert.equal(wrote, 'wrote', 'the directory of the pod is its own whoever it runs as');
  });

  it('gets the user of a pod in its own namespace, and not of one in another', async () => {
    const driver = harness.driver();
    const create = async (namespace: string): Promise<string> => {
      const pod = podConfig({ namespace });
      valueOf(await driver.runPod(pod));
      const config = containerConfig(pod, ['true'], { security: { user: 4_720 } });
      const created = await driver.createContainer(config);
      return created.ok ? 'created' : created.error.message;
    };
    assert.deepEqual([await create('shop'), await create('shop')], ['created', 'created']);
    assert.match(await create('other'), /user 4720 is in use by a pod of another namespace/);
  });

  it('reports a missing program, even through the wrapper that sets its privileges', async () => {
    const driver = harness.driver();
    const pod = podConfig();
    valueOf(await driver.runPod(pod));
    const security = { hasNoNewPrivileges: true };
    const config = containerConfig(pod, ['no-such-program'], { security });
    const id = valueOf(await driver.createContainer(config));
    valueOf(await driver.startContainer(id));
    const status = async () => valueOf(await driver.containers(pod.uid))[0]!;
    await harness.until(async () => (await status()).state === 'exited');
    const { exit } = await status();
    assert.equal(exit?.reason, 'StartError');
    assert.match(exit.message, /"no-such-program": no such program/);
  });

  it('is OOM-killed first if it has no requests', async () => {
    const { output } = await run('cat /proc/self/oom_score_adj', {
      resources: { oomScoreAdjust: 1_000 },
    });
    assert.equal(output.trim(), '1000');
  });

  it('gets new limits while it runs', async function () {
    makeTrial(this, 256 * MIB);
    const driver = harness.driver();
    const base = podConfig();
    const parent = `${TRIAL}/pod${base.uid}`;
    valueOf(await driver.runPod({ ...base, cgroupParent: parent }));
    const resources = { memoryLimitBytes: 64 * MIB };
    const config = containerConfig(base, ['sleep', '1000'], { resources });
    const id = valueOf(await driver.createContainer(config));
    valueOf(await driver.startContainer(id));
    const places = [`/memory${parent}/main_0/memory.limit_in_bytes`, `${parent}/main_0/memory.max`];
    const file = places.map((place) => `/sys/fs/cgroup${place}`).find(existsSync);
    assert.ok(file !== undefined, 'the container has a control group');
    assert.equal(Number(readFileSync(file, 'utf8')), 64 * MIB);
    for (const memoryLimitBytes of [32 * MIB, 96 * MIB]) {
      valueOf(await driver.resizeContainer(id, { memoryLimitBytes }, 2));
      assert.equal(Number(readFileSync(file, 'utf8')), memoryLimitBytes);
    }
    valueOf(await driver.removePod(base.uid));
    deleteCgroup(TRIAL);
  });

  it('reads its own memory limit, and gets no swap', async function () {
    makeTrial(this, 256 * MIB);
    const script = isUnified()
      ? 'cd /sys/fs/cgroup$(sed -n s/^0:://p /proc/self/cgroup); cat memory.max ../memory.swap.max memory.oom.group'
      : 'cd /sys/fs/cgroup/memory$(sed -n s/.*:memory://p /proc/self/cgroup); cat memory.limit_in_bytes memory.swappiness';
    const { output } = await run(script, { resources: { memoryLimitBytes: 64 * MIB } });
    deleteCgroup(TRIAL);
    assert.equal(output, `${64 * MIB}\n0\n${isUnified() ? '1\n' : ''}`);
  });

  it('starts in its cgroup, which its keeper never enters, with exactly its variables and files', async function () {
    makeTrial(this, 64 * MIB);
    const group = { path: `${TRIAL}/gate`, resources: {} };
    const env = { PATH: '/usr/bin:/bin', 'a.b-c': 'one "two"\n$HOME', IFS: 'x', '-u': '' };
    const outputOf = async (...args: string[]): Promise<string> => {
      const stdio = ['ignore', 'pipe', 'ignore'] as const;
      const child = spawnConfined(args, { group }, { cwd: '/', env, stdio });
      const [output] = await Promise.all([text(child.stdout!), once(child, 'close')]);
      return output;
    };
    const cgroups = await outputOf('cat', '/proc/self/cgroup');
    const variables = await outputOf('env', '-0');
    const descriptors = await outputOf('sh', '-c', 'ls /proc/$$/fd; true');
    // Only a process that runs in the cgroup can reach its limit, and this one does so at once.
    const full = { path: `${TRIAL}/full`, resources: { memoryLimitBytes: 4_096 } };
    const stdio = ['ignore', 'ignore', 'ignore'] as const;
    const starved = spawnConfined(['tail', '/dev/zero'], { group: full }, { cwd: '/', env, stdio });
    const [code] = await once(starved, 'exit');
    deleteCgroup(TRIAL);
    assert.ok(cgroups.includes(`:${group.path}\n`), cgroups);
    assert.deepEqual(
      variables.split('\0').slice(0, -1),
      Object.entries(env).map(([name, value]) => `${name}=${value}`),
    );
    assert.ok(!descriptors.split('\n').includes('3'), descriptors);
    assert.notEqual(code, 0);
  });

  it('reports OOMKilled when it exceeds its memory limit, and leaves no cgroup behind', async function () {
    makeTrial(this, 64 * MIB);
    const resources = { memoryLimitBytes: 20 * MIB, cpuShares: 2 };
    const { exit, parent } = await run('tail /dev/zero', { resources });
    assert.deepEqual([exit.exitCode, exit.reason], [137, 'OOMKilled']);
    const { exit: calm } = await run('exit 3', { resources });
    assert.deepEqual([calm.exitCode, calm.reason], [3, 'Error']);
    for (const tree of ['', '/memory', '/cpu', '/pids']) {
      assert.ok(!existsSync(`/sys/fs/cgroup${tree}${parent}`), `nothing is left in ${tree}`);
    }
    deleteCgroup(TRIAL);
  });
});
