// What a driver that runs images must make of a container's configuration: mounts, users, rights, limits, spread
// namespaces.

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { containedProcesses } from '../../../../actors/node/containers/cri/fence/pod-processes.ts';
import type { ContainerConfig } from '../../../../actors/node/containers/driver/container-config.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import { controlGroupsOf } from '../../../containerd/machine-traces.ts';
import { somePorts } from '../../../some-ports.ts';
import { containerConfig, podConfig, valueOf, type DriverHarness } from './driver-compliance.ts';

const CGROUPS = '/sys/fs/cgroup';
const MIB = 1024 * 1024;

export function describeContainers(
  name: string,
  make: () => Promise<DriverHarness & { readonly image: string; readonly directory: string }>,
): void {
  describe(`a container of the ${name} driver`, () => {
    let harness: Awaited<ReturnType<typeof make>>;
    let driver: ContainerDriver;
    beforeEach(async () => {
      harness = await make();
      driver = harness.driver();
    });
    afterEach(() => harness.close());

    const start = async (
      changes: Partial<ContainerConfig> = {},
      pod: PodConfig = podConfig(),
    ): Promise<string> => {
      valueOf(await driver.runPod(pod));
      const { runsUntilStopped } = harness.programs;
      const config = containerConfig(pod, runsUntilStopped, { image: harness.image, ...changes });
      const id = valueOf(await driver.createContainer(config));
      valueOf(await driver.startContainer(id));
      return id;
    };
    /** What a script prints in it. */
    const say = async (id: string, script: string): Promise<string> => {
      const options = { container: '', command: ['sh', '-c', script], stdin: false, tty: false };
      const session = valueOf(await driver.exec(id, options));
      const [said] = await Promise.all([text(session.stdout), text(session.stderr)]);
      valueOf(await session.exited);
      return said.trim();
    };

    it('sees its mounts, and can write only to the writable ones', async () => {
      const directory = mkdtempSync(join(harness.directory, 'volume-'));
      for (const part of ['given', 'kept']) mkdirSync(join(directory, part));
      writeFileSync(join(directory, 'given/file'), 'from outside');
      const id = await start({
        mounts: [
          { hostPath: join(directory, 'given'), containerPath: '/given', isReadOnly: true },
          { hostPath: join(directory, 'kept'), containerPath: '/kept', isReadOnly: false },
        ],
      });
      const script = 'cat /given/file; echo no >/given/new || echo; echo from inside >/kept/file';
      assert.equal(await say(id, script), 'from outside');
      assert.equal(readFileSync(join(directory, 'kept/file'), 'utf8'), 'from inside\n');
      assert.deepEqual(readdirSync(join(directory, 'given')), ['file']);
    });

    it('runs as the configured user, with the configured privileges', async () => {
      const id = await start({
        security: {
          user: 1234,
          group: 2345,
          supplementalGroups: [3456],
          hasReadOnlyRoot: true,
          hasNoNewPrivileges: true,
          droppedCapabilities: ['ALL'],
          seccomp: 'runtime-default',
        },
      });
      assert.equal(await say(id, 'id -u; id -g; id -G'), '1234\n2345\n2345 3456');
      const rights = await say(id, 'grep -E "^(CapEff|NoNewPrivs|Seccomp):" /proc/self/status');
      assert.equal(rights, 'CapEff:\t0000000000000000\nNoNewPrivs:\t1\nSeccomp:\t2');
      assert.equal(await say(id, 'touch /tmp/new || echo refused'), 'refused');
    });

    it('is held to its limits, and reports OOMKilled', async () => {
      const pod = podConfig();
      const greedy = await start(
        {
          command: ['sh', '-c', 'x=$(head -c 200000000 /dev/zero | tr "\\0" x); echo $x'],
          resources: { memoryLimitBytes: 16 * MIB },
        },
        { ...pod, cgroupParent: `/skein-test/pod${pod.uid}` },
      );
      const exit = async () =>
        valueOf(await driver.containers()).find(({ id }) => id === greedy)?.exit;
      await harness.until(async () => (await exit()) !== undefined);
      assert.deepEqual([(await exit())?.exitCode, (await exit())?.reason], [137, 'OOMKilled']);
      const slow = await start({
        resources: { cpuQuotaUs: 50_000, cpuPeriodUs: 100_000, oomScoreAdjust: 777 },
      });
      const files = `${CGROUPS}/cpu/cpu.cfs_quota_us ${CGROUPS}/cpu.max`;
      assert.match(await say(slow, `cat ${files} 2>/dev/null; true`), /^50000( 100000)?$/);
      assert.equal(await say(slow, 'cat /proc/self/oom_score_adj'), '777');
      const faster = { cpuQuotaUs: 70_000, cpuPeriodUs: 100_000 };
      valueOf(await driver.resizeContainer(slow, faster, 1_024));
      assert.match(await say(slow, `cat ${files} 2>/dev/null; true`), /^70000( 100000)?$/);
    });

    it('shares the configured namespaces with its pod', async () => {
      const pod = podConfig({
        hostname: 'together',
        namespaces: { network: 'pod', processes: 'pod', ipc: 'pod' },
        dns: { servers: ['192.0.2.53'], searches: ['example.test'], options: ['ndots:5'] },
      });
      await start({ name: 'one', command: ['sleep', '4242'] }, pod);
      const other = await start({ name: 'other' }, pod);
      assert.match(await say(other, 'ps -o args'), /sleep 4242/);
      assert.equal(await say(other, 'hostname'), 'together');
      const resolver = 'search example.test\nnameserver 192.0.2.53\noptions ndots:5';
      assert.equal(await say(other, 'cat /etc/resolv.conf'), resolver);
    });

    it('is in the cgroup of its pod, which has its CPU weight and is removed with the pod', async () => {
      const pod = podConfig();
      const cgroupParent = `/skein-test/pod${pod.uid}`;
      const id = await start({}, { ...pod, cgroupParent, cpuShares: 2_048 });
      const groups = controlGroupsOf((await containedProcesses([id]))[0]!).map((group) =>
        dirname(group),
      );
      const name = pod.uid.replaceAll('-', '[-_]');
      assert.notDeepEqual(groups, []);
      for (const group of groups) assert.match(group, new RegExp(`/[^/]*pod${name}[^/]*$`));
      const weights = groups
        .flatMap((group) => [join(group, 'cpu.shares'), join(group, 'cpu.weight')])
        .filter(existsSync)
        .map((file) => readFileSync(file, 'utf8').trim());
      assert.match(weights.join(), /^(2048|79)$/);
      valueOf(await driver.removePod(pod.uid));
      assert.deepEqual(groups.filter(existsSync), []);
    });

    it('is reachable on its own loopback too', async () => {
      const pod = podConfig();
      await start({ command: ['httpd', '-f', '-p', '127.0.0.1:8080', '-h', '/www/1'] }, pod);
      const said = async (): Promise<string> => {
        const connection = valueOf(await driver.connect!(pod.uid, 8080));
        connection.end('GET / HTTP/1.0\r\n\r\n');
        return text(connection).catch(() => '');
      };
      await harness.until(async () => (await said()).endsWith('\r\n\r\n1\n'));
    });

    it('is reachable at its host port', async () => {
      const [hostPort] = (await somePorts(1)) as [number];
      const port = { protocol: 'TCP', containerPort: 8080, hostPort, hostIP: '' } as const;
      await start(
        { command: ['httpd', '-f', '-p', '8080', '-h', '/www/1'] },
        podConfig({ hostPorts: [port] }),
      );
      const said = async (): Promise<string> => {
        const answer = await fetch(`http://127.0.0.1:${hostPort}`).catch(() => undefined);
        return (await answer?.text()) ?? '';
      };
      await harness.until(async () => (await said()) === '1\n');
    });

    it('has its log rotated when it grows, with no line lost', async () => {
      const script = 'i=0; while [ $i -lt 300 ]; do i=$((i+1)); echo line $i; sleep 0.005; done';
      const id = await start({ command: ['sh', '-c', script] });
      const status = async () => valueOf(await driver.containers()).find((one) => one.id === id)!;
      await harness.until(async () => (await status()).state === 'exited');
      const { logPath } = await status();
      const directory = join(logPath, '..');
      const files = readdirSync(directory).sort();
      // The newest has no number.
      const inOrder = [...files.slice(1), files[0]!];
      const lines = inOrder.flatMap((file) =>
        [...readFileSync(join(directory, file), 'utf8').matchAll(/line (\d+)$/gm)].map(Number),
      );
      assert.ok(files.length > 1);
      assert.equal(lines.length, 300);
    });
  });
}
