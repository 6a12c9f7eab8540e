// What every container driver must do; each one's test file calls this with a way to make it.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { sinceBootMs } from '../../../../actors/node/containers/keeper/deadline.ts';
import type { ContainerConfig } from '../../../../actors/node/containers/driver/container-config.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import type {
  ContainerDriver,
  ContainerStatus,
  PodSandbox,
} from '../../../../actors/node/containers/driver/container-driver.ts';
import type { Result } from '../../../../runtime/index.ts';

/** Commands with these ways to behave, in whatever the driver runs. */
export interface Programs {
  readonly runsUntilStopped: readonly string[];
  readonly ignoresTerm: readonly string[];
  readonly exitsWith: (code: number) => readonly string[];
  readonly missing: readonly string[];
  /** Listens on the pod's address, and answers `got ` and what came once nothing more comes. */
  readonly answersOn: (port: number) => readonly string[];
  /** For exec. */
  readonly execExitsWith: (code: number) => readonly string[];
}

export interface DriverHarness {
  readonly programs: Programs;
  /** The id of an image that holds them; undefined where containers are programs of the machine. */
  readonly image?: string;
  readonly driver: () => ContainerDriver;
  /** The clock of deadlines. Default: that of this machine. */
  readonly sinceBootMs?: () => number;
  /** Whether a program that is to be stopped has begun to take signals in its own way; see `saysReady`. */
  readonly isReady: (status: ContainerStatus) => boolean;
  /** The peer crashes and restarts on the same machine, with a newly opened driver. */
  readonly crashPeer: () => Promise<void>;
  /** Ends a pod's sandbox behind the driver's back, and nothing else of the pod; absent where sandboxes cannot be lost. */
  readonly loseSandbox?: (uid: string) => Promise<void>;
  /** Lets time pass, real or virtual, until this holds. */
  readonly until: (holds: () => Promise<boolean>) => Promise<void>;
  /** Awaits a call, letting virtual time pass where there is some. */
  readonly settle: <T>(call: Promise<T>) => Promise<T>;
  /** Stops what is left; throws when something has leaked. */
  readonly close: () => Promise<void>;
}

/**
 * Real programs that will be stopped print `ready`. A container counts as running slightly earlier, when a signal would
 * hit a shell without its trap, or the engine's own init step, which exits with 2.
 */
export const saysReady = ({ logPath }: ContainerStatus): boolean =>
  existsSync(logPath) && readFileSync(logPath, 'utf8').includes('ready');

let serial = 0;
/** Processes of pods are found by their uid: another run on this machine must not have the same. */
const run = String(process.pid % 10_000).padStart(4, '0');

export function podConfig(changes: Partial<PodConfig> = {}): PodConfig {
  serial++;
  return {
    uid: `00000000-${run}-4000-8000-${String(serial).padStart(12, '0')}`,
    name: `pod-${serial}`,
    namespace: 'default',
    hostname: `pod-${serial}`,
    ports: [{ name: 'http', containerPort: 8080 }],
    graceMs: 1_000,
    ...changes,
  };
}

export function containerConfig(
  pod: PodConfig,
  command: readonly string[],
  changes: Partial<ContainerConfig> = {},
): ContainerConfig {
  return {
    podUid: pod.uid,
    name: 'main',
    attempt: 0,
    image: 'none',
    imageName: 'busybox:1',
    command,
    environment: {},
    workingDirectory: '',
    ...changes,
  };
}

export function valueOf<T>(result: Result<T>): T {
  if (!result.ok) throw result.error;
  return result.value;
}

/** `losesSandboxes`: whether its sandboxes can end unasked. `hasShell`: whether its containers are real. */
export function describeDriver(
  name: string,
  make: () => Promise<DriverHarness>,
  { losesSandboxes = false, hasShell = true } = {},
): void {
  describe(`the ${name} driver keeps the contract of container drivers`, () => {
    let harness: DriverHarness;
    let driver: ContainerDriver;
    beforeEach(async () => {
      harness = await make();
      driver = harness.driver();
    });
    afterEach(() => harness.close());

    const statusOf = async (id: string): Promise<ContainerStatus> => {
      const all = valueOf(await harness.driver().containers());
      const status = all.find((one) => one.id === id);
      assert.ok(status, `${id} is not listed`);
      return status;
    };
    const untilState = (id: string, state: ContainerStatus['state']): Promise<void> =>
      harness.until(async () => (await statusOf(id)).state === state);
    const untilReady = (id: string): Promise<void> =>
      harness.until(async () => harness.isReady(await statusOf(id)));
    const configOf = (
      pod: PodConfig,
      command: readonly string[],
      changes: Partial<ContainerConfig> = {},
    ): ContainerConfig =>
      containerConfig(pod, command, { image: harness.image ?? 'none', ...changes });
    const start = async (
      command: readonly string[],
      pod: PodConfig = podConfig(),
      changes: Partial<ContainerConfig> = {},
    ): Promise<{ pod: PodConfig; id: string }> => {
      valueOf(await harness.settle(driver.runPod(pod)));
      const id = valueOf(await driver.createContainer(configOf(pod, command, changes)));
      valueOf(await harness.settle(driver.startContainer(id)));
      return { pod, id };
    };

    it('gives each pod an address and says where its ports are served', async () => {
      const [one, other] = [podConfig(), podConfig()];
      const first = valueOf(await harness.settle(driver.runPod(one)));
      const second = valueOf(await harness.settle(driver.runPod(other)));
      assert.notEqual(first.address, '');
      assert.deepEqual(first.config, one);
      const place = (s: typeof first): string => `${s.address}:${s.ports[0]!.servedPort}`;
      assert.notEqual(place(first), place(second));
      assert.equal(first.ports[0]!.containerPort, 8080);
    });

    it('returns the same sandbox for a pod that is already running', async () => {
      const pod = podConfig();
      const first = valueOf(await harness.settle(driver.runPod(pod)));
      const [again, third] = await harness.settle(
        Promise.all([driver.runPod(pod), driver.runPod(pod)]),
      );
      assert.deepEqual(valueOf(again), first);
      assert.deepEqual(valueOf(third), first);
      assert.equal(valueOf(await driver.pods()).length, 1);
    });

    it('runs a container from created to running to exited', async () => {
      const pod = podConfig();
      valueOf(await harness.settle(driver.runPod(pod)));
      const config = configOf(pod, harness.programs.runsUntilStopped);
      const id = valueOf(await driver.createContainer(config));
      assert.equal((await statusOf(id)).state, 'created');
      valueOf(await harness.settle(driver.startContainer(id)));
      const running = await statusOf(id);
      assert.equal(running.state, 'running');
      assert.ok(running.startedAtMs > 0);
      await untilReady(id);
      valueOf(await harness.settle(driver.stopContainer(id, 5_000)));
      const { exit, state } = await statusOf(id);
      assert.equal(state, 'exited');
      assert.equal(exit?.exitCode, 143);
      assert.equal(exit.signal, 15);
      assert.ok(exit.finishedAtMs >= exit.startedAtMs);
    });

    it('keeps the exit code and names the reason', async () => {
      const good = await start(harness.programs.exitsWith(0));
      const bad = await start(harness.programs.exitsWith(3));
      await untilState(good.id, 'exited');
      await untilState(bad.id, 'exited');
      const [first, second] = [(await statusOf(good.id)).exit!, (await statusOf(bad.id)).exit!];
      assert.deepEqual([first.exitCode, first.reason], [0, 'Completed']);
      assert.deepEqual([second.exitCode, second.reason, second.signal], [3, 'Error', 0]);
    });

    it('reports StartError for a program that does not exist', async () => {
      const { id } = await start(harness.programs.missing);
      await untilState(id, 'exited');
      const { exit } = await statusOf(id);
      assert.equal(exit?.reason, 'StartError');
      assert.equal(exit.exitCode, 128);
    });

    it('kills a container that ignores the stop signal, after its grace period', async () => {
      const { id } = await start(harness.programs.ignoresTerm);
      await untilReady(id);
      valueOf(await harness.settle(driver.stopContainer(id, 300)));
      assert.equal((await statusOf(id)).exit?.exitCode, 137);
    });

    it('starts an instance once, however often it is asked', async () => {
      const { id } = await start(harness.programs.runsUntilStopped);
      const { startedAtMs } = await statusOf(id);
      valueOf(await harness.settle(driver.startContainer(id)));
      await harness.crashPeer();
      valueOf(await harness.settle(harness.driver().startContainer(id)));
      assert.equal((await statusOf(id)).startedAtMs, startedAtMs);
      assert.equal(valueOf(await harness.driver().containers()).length, 1);
    });

    it('accepts a container without a command only if the driver runs images', async () => {
      const pod = podConfig();
      valueOf(await harness.settle(driver.runPod(pod)));
      const created = await driver.createContainer(configOf(pod, []));
      const expected = driver.images === undefined ? 'invalid' : 'ok';
      assert.equal(created.ok ? 'ok' : created.error.code, expected);
    });

    it('rejects calls for unknown pods and containers', async () => {
      const calls = [
        driver.createContainer(containerConfig(podConfig(), ['true'])),
        driver.startContainer('nobody/main_0'),
        driver.stopContainer('nobody/main_0', 0),
        driver.exec('nobody/main_0', {
          container: '',
          command: ['true'],
          stdin: false,
          tty: false,
        }),
        driver.setDeadline('nobody', 1_000),
      ];
      for (const result of await harness.settle(Promise.all<Result<unknown>>(calls))) {
        assert.equal(result.ok ? 'ok' : result.error.code, 'not-found');
      }
    });

    it('reports starts and exits', async () => {
      const seen: string[] = [];
      driver.watch(({ state }) => seen.push(state));
      const { id } = await start(harness.programs.exitsWith(0));
      await untilState(id, 'exited');
      assert.deepEqual(seen, ['running', 'exited']);
    });

    it('keeps containers running when its peer dies, and adopts them', async () => {
      const { id, pod } = await start(harness.programs.runsUntilStopped);
      await untilReady(id);
      const before = valueOf(await driver.pods());
      const { startedAtMs } = await statusOf(id);
      await harness.crashPeer();
      assert.deepEqual(valueOf(await harness.driver().pods()), before);
      const adopted = await statusOf(id);
      assert.deepEqual([adopted.state, adopted.startedAtMs], ['running', startedAtMs]);
      const seen: ContainerStatus[] = [];
      harness.driver().watch((status) => seen.push(status));
      valueOf(await harness.settle(harness.driver().stopContainer(id, 5_000)));
      assert.equal(seen.at(-1)?.exit?.exitCode, 143);
      assert.equal(seen.at(-1)?.podUid, pod.uid);
    });

    it('knows after a peer died how containers ended meanwhile or before', async () => {
      const { id } = await start(harness.programs.exitsWith(7));
      await harness.crashPeer();
      await untilState(id, 'exited');
      assert.equal((await statusOf(id)).exit?.exitCode, 7);
    });

    it('gives an address to a new pod only after the old one gave it back', async () => {
      const { pod, id } = await start(harness.programs.runsUntilStopped);
      await harness.crashPeer();
      const held = valueOf(await harness.driver().pods())[0]!;
      const other = valueOf(await harness.settle(harness.driver().runPod(podConfig())));
      assert.notDeepEqual([other.address, other.ports], [held.address, held.ports]);
      valueOf(await harness.settle(harness.driver().stopPod(pod.uid)));
      const stopped = valueOf(await harness.driver().pods()).find((s) => s.config.uid === pod.uid);
      assert.deepEqual([stopped?.state, stopped?.address], ['stopped', '']);
      assert.equal((await statusOf(id)).state, 'exited');
    });

    it('leaves nothing of a pod that was removed, and removing again is no error', async () => {
      const { pod } = await start(harness.programs.runsUntilStopped);
      valueOf(await harness.settle(driver.removePod(pod.uid)));
      valueOf(await harness.settle(driver.removePod(pod.uid)));
      assert.deepEqual(valueOf(await driver.pods()), []);
      assert.deepEqual(valueOf(await driver.containers()), []);
      await harness.crashPeer();
      assert.deepEqual(valueOf(await harness.driver().pods()), []);
    });

    it('forgets an ended instance when asked, and refuses to forget a running one', async () => {
      const { id, pod } = await start(harness.programs.runsUntilStopped);
      const refused = await driver.removeContainer(id);
      assert.equal(refused.ok ? 'ok' : refused.error.code, 'conflict');
      valueOf(await harness.settle(driver.stopContainer(id, 5_000)));
      const next = await start(harness.programs.runsUntilStopped, pod, { attempt: 1 });
      valueOf(await driver.removeContainer(id));
      const left = valueOf(await driver.containers(pod.uid));
      assert.deepEqual(
        left.map((status) => status.id),
        [next.id],
      );
    });

    it('runs a command in a container and returns its exit code', async () => {
      const { id } = await start(harness.programs.runsUntilStopped);
      const command = harness.programs.execExitsWith(5);
      const options = { container: 'main', command, stdin: false, tty: false };
      const session = valueOf(await driver.exec(id, options));
      session.stdout.resume();
      session.stderr.resume();
      assert.equal(valueOf(await harness.settle(session.exited)), 5);
    });

    it('resizes a running container without restarting it', async () => {
      const { id, pod } = await start(harness.programs.runsUntilStopped);
      valueOf(await driver.resizeContainer(id, { cpuShares: 512 }, 512));
      const [status] = valueOf(await driver.containers(pod.uid));
      assert.deepEqual([status?.id, status?.state], [id, 'running']);
      const gone = await driver.resizeContainer(`${id}x`, { cpuShares: 512 }, 512);
      assert.equal(gone.ok ? '' : gone.error.code, 'not-found');
    });

    it('measures what running containers use', async () => {
      const { pod } = await start(harness.programs.runsUntilStopped);
      const [usage] = await driver.usage();
      assert.equal(usage?.podUid, pod.uid);
      assert.equal(usage.name, 'main');
      // A process has no memory at the moment when it becomes another program.
      await harness.until(async () => (await driver.usage())[0]!.memoryBytes > 0);
    });

    const after = (ms: number): number => (harness.sinceBootMs ?? sinceBootMs)() + ms;

    it('kills a pod at its deadline although its peer is dead, and not one whose deadline was lifted', async () => {
      const doomed = await start(harness.programs.runsUntilStopped);
      valueOf(await driver.setDeadline(doomed.pod.uid, after(60_000)));
      /** On a stalled machine the deadline may pass before it is lifted. The next pod then gets a longer one. */
      const spare = async (deadlineMs: number): Promise<{ id: string; deadlineMs: number }> => {
        const { pod, id } = await start(harness.programs.runsUntilStopped);
        const passesAtMs = performance.now() + deadlineMs;
        valueOf(await driver.setDeadline(pod.uid, after(deadlineMs)));
        valueOf(await driver.setDeadline(pod.uid, undefined));
        return performance.now() < passesAtMs ? { id, deadlineMs } : spare(4 * deadlineMs);
      };
      const spared = await spare(400);
      valueOf(await driver.setDeadline(doomed.pod.uid, after(spared.deadlineMs)));
      await harness.crashPeer();
      await untilState(doomed.id, 'exited');
      const { exit } = await statusOf(doomed.id);
      assert.deepEqual([exit?.exitCode, exit?.reason], [137, 'DeadlineExceeded']);
      assert.equal((await statusOf(spared.id)).state, 'running');
    });

    it('starts nothing of a pod whose deadline has passed, until it has another', async () => {
      const { pod, id } = await start(harness.programs.runsUntilStopped);
      const next = configOf(pod, harness.programs.runsUntilStopped, { attempt: 1 });
      const second = valueOf(await driver.createContainer(next));
      valueOf(await driver.setDeadline(pod.uid, after(50)));
      await untilState(id, 'exited');
      assert.equal((await harness.settle(driver.startContainer(second))).ok, false);
      assert.equal((await statusOf(second)).state, 'created');
      valueOf(await driver.setDeadline(pod.uid, after(60_000)));
      valueOf(await harness.settle(driver.startContainer(second)));
      assert.equal((await statusOf(second)).state, 'running');
    });

    if (hasShell) {
      it('runs the preStop hook and sends the stop signal before the deadline, without its peer', async () => {
        const marker = `/tmp/skein-hook-${podConfig().uid}`;
        const onTerm = `rm ${marker} && echo hook ran; exit 0`;
        const { pod, id } = await start([
          'sh',
          '-c',
          `trap "${onTerm}" TERM; echo ready; while :; do sleep 0.05; done`,
        ]);
        await untilReady(id);
        const hooks = { main: { type: 'exec', command: ['sh', '-c', `: > ${marker}`] } } as const;
        valueOf(await driver.setDeadline(pod.uid, after(61_000), { withinMs: 60_000, hooks }));
        await harness.crashPeer();
        await untilState(id, 'exited');
        const { exit, logPath } = await statusOf(id);
        assert.deepEqual([exit?.exitCode, exit?.reason], [143, 'DeadlineExceeded']);
        await harness.until(async () => readFileSync(logPath, 'utf8').includes('hook ran'));
      });

      it('kills at the deadline although the hook hangs and the stop signal is ignored', async () => {
        const { pod, id } = await start(harness.programs.ignoresTerm);
        await untilReady(id);
        const hooks = { main: { type: 'exec', command: ['sleep', '1000'] } } as const;
        valueOf(await driver.setDeadline(pod.uid, after(2_000), { withinMs: 1_500, hooks }));
        await untilState(id, 'exited');
        const { exit } = await statusOf(id);
        assert.deepEqual([exit?.exitCode, exit?.reason], [137, 'DeadlineExceeded']);
      });
    }

    if (!losesSandboxes) return;

    it('reports a lost sandbox, and gives the pod a new one in which nothing of the old one runs', async () => {
      const { pod, id } = await start(harness.programs.runsUntilStopped);
      const [before] = valueOf(await driver.pods());
      const lost: PodSandbox[] = [];
      driver.watchSandboxes((sandbox) => lost.push(sandbox));
      await harness.loseSandbox!(pod.uid);
      await harness.until(async () => lost.length > 0);
      assert.deepEqual(lost, [{ ...before, state: 'lost' }]);
      assert.equal((await statusOf(id)).state, 'running');
      const next = configOf(pod, harness.programs.runsUntilStopped, { attempt: 1 });
      const refused = await driver.createContainer(next);
      assert.equal(refused.ok ? 'ok' : refused.error.code, 'not-found');

      const made = valueOf(await harness.settle(driver.runPod(pod)));
      assert.equal(made.state, 'ready');
      assert.notEqual(made.address, before!.address);
      assert.deepEqual(valueOf(await driver.pods()), [made]);
      assert.equal((await statusOf(id)).state, 'exited');
      const second = valueOf(await driver.createContainer(next));
      valueOf(await harness.settle(driver.startContainer(second)));
      assert.equal((await statusOf(second)).state, 'running');
      // A sandbox that was stopped on purpose causes no event.
      valueOf(await harness.settle(driver.stopPod(pod.uid)));
      await harness.until(async () => (await statusOf(second)).state === 'exited');
      assert.equal(lost.length, 1);
    });

    it('knows after a peer died which sandbox was lost meanwhile', async () => {
      const { pod, id } = await start(harness.programs.runsUntilStopped);
      await harness.loseSandbox!(pod.uid);
      await harness.crashPeer();
      await harness.until(async () => {
        const [found] = valueOf(await harness.driver().pods());
        return found?.state === 'lost';
      });
      valueOf(await harness.settle(harness.driver().stopPod(pod.uid)));
      assert.equal(valueOf(await harness.driver().pods())[0]?.state, 'stopped');
      assert.equal((await statusOf(id)).state, 'exited');
    });
  });
}
