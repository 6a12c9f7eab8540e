// Whole pods on a real containerd, as the people who write their manifests see them.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Container, ContainerStatus, Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { createLocalPodFiles } from '../../../../actors/node/containers/manifest/local-pod-files.ts';
import { createNodeProber } from '../../../../actors/node/containers/pod/node-prober.ts';
import { podStatusText } from '../../../../actors/kinds/pod/pod-columns.ts';
import { machinesOrSkip, startMachine, type Machine } from '../../../containerd/machine.ts';
import { killSandbox, removeSandbox } from '../../../containerd/sandbox-loss.ts';
import type { Result } from '../../../../runtime/index.ts';
import { HANG_MS } from '../../../timeouts.ts';
import { eventually } from '../../../until.ts';
import { conditionOf, markDeleted } from './containers-world.ts';
import { makeCriHarness, type CriHarness } from './cri-driver-harness.ts';
import { valueOf } from './driver-compliance.ts';
import { createLivePeer, type LivePeer } from './live-peer.ts';

const FOREVER = 'trap "exit 0" TERM; while :; do sleep 1000 & wait $!; done';

const isLive = ({ state }: { readonly state: string }): boolean => state === 'running';

describe('pods on containerd', function () {
  let machine: Machine;
  let harness: CriHarness;
  let peer: LivePeer;
  let directory: string;

  before(function () {
    return machinesOrSkip(this);
  });
  before(async () => {
    machine = await startMachine();
  });
  after(() => machine?.close());
  beforeEach(async () => {
    harness = await makeCriHarness(machine);
    directory = mkdtempSync(join(tmpdir(), 'skein-files-'));
    peer = createLivePeer();
    peer.boot(harness.driver(), createLocalPodFiles(directory));
  });
  afterEach(async () => {
    await peer.close();
    await harness.close();
    rmSync(directory, { recursive: true, force: true });
  });

  const shell = (name: string, script: string, more: Partial<Container> = {}): Container => ({
    name,
    image: machine.image('busybox:1'),
    imagePullPolicy: 'IfNotPresent',
    command: ['sh', '-c', script],
    ...more,
  });
  const create = (name: string, spec: Partial<PodSpec>): Promise<void> =>
    peer.create({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name,
        namespace: 'default',
        uid: randomUUID(),
        creationTimestamp: '2026-01-01T00:00:00Z',
      },
      spec: { nodeName: 'node-a', terminationGracePeriodSeconds: 5, containers: [], ...spec },
    } satisfies Pod);
  const statusOf = (name: string, container: string): ContainerStatus | undefined => {
    const { status } = peer.find(name) ?? {};
    return [
      ...(status?.initContainerStatuses ?? []),
      ...(status?.containerStatuses ?? []),
      ...(status?.ephemeralContainerStatuses ?? []),
    ].find((one) => one.name === container);
  };
  const outputOf = async (name: string, container: string, script: string): Promise<string> => {
    const id = statusOf(name, container)!.containerID!.replace(/^\w+:\/\//, '');
    const options = { container, command: ['sh', '-c', script], stdin: false, tty: false };
    const { stdout, exited } = valueOf(await harness.driver().exec(id, options));
    let output = '';
    for await (const chunk of stdout) output += String(chunk);
    valueOf(await exited);
    return output;
  };

  it('lose the children of a command that has timed out, and keep all other processes', async () => {
    await create('app', { containers: [shell('app', FOREVER)] });
    await peer.when(() => statusOf('app', 'app')?.ready === true);
    const id = statusOf('app', 'app')!.containerID!.replace(/^\w+:\/\//, '');
    const run = (script: string, limitMs: number): Promise<Result<unknown>> =>
      harness.driver().run!(id, ['sh', '-c', script], limitMs);
    valueOf(await run('sleep 555 >/dev/null 2>&1 &', HANG_MS));
    assert.equal((await run('sleep 777; true', 5_000)).ok, false);
    await eventually(
      () => outputOf('app', 'app', 'ps -o args | grep ^sleep | sort'),
      (left) => left === 'sleep 1000\nsleep 555\n',
    );
  });

  it('set up, run beside sidecars and hooks, and end in order', async () => {
    const exec = (script: string) => ({ exec: { command: ['sh', '-c', script] } });
    await create('web', {
      hostname: 'web-0',
      subdomain: 'web',
      hostAliases: [{ ip: '10.9.8.7', hostnames: ['old.example'] }],
      initContainers: [
        shell('first', 'exit 0'),
        shell('proxy', `touch /up; ${FOREVER}`, {
          restartPolicy: 'Always',
          startupProbe: { ...exec('test -e /up'), periodSeconds: 1 },
        }),
      ],
      containers: [
        {
          name: 'main',
          image: machine.image('web:1'),
          imagePullPolicy: 'Always',
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 },
          lifecycle: { postStart: exec('echo hooked > /hooked'), preStop: exec('sleep 0.1') },
        },
      ],
    });
    await peer.when(() => conditionOf(peer.find('web'), 'Ready') === 'True');
    assert.equal(await outputOf('web', 'main', 'cat /hooked; hostname'), 'hooked\nweb-0\n');
    const hosts = await outputOf('web', 'main', 'cat /etc/hosts');
    const { podIP } = peer.find('web')!.status!;
    assert.match(hosts, new RegExp(`^${podIP}\tweb-0.web.default.svc.cluster.local\tweb-0$`, 'm'));
    assert.match(hosts, /^10\.9\.8\.7\told\.example$/m);
    assert.match(statusOf('web', 'main')!.imageID, /@sha256:[0-9a-f]{64}$/);
    assert.equal(statusOf('web', 'first')?.state?.terminated?.reason, 'Completed');
    await peer.change('web', (pod) => markDeleted(pod, 5));
    await peer.when(() => peer.find('web') === undefined);
  });

  it('report a termination message, or the end of their log', async () => {
    await create('said', {
      restartPolicy: 'Never',
      containers: [
        shell('file', 'echo because > /dev/termination-log; exit 3'),
        shell('log', 'echo the last line; exit 1', {
          terminationMessagePolicy: 'FallbackToLogsOnError',
        }),
      ],
    });
    await peer.when(() => peer.find('said')?.status?.phase === 'Failed');
    const { exitCode, message } = statusOf('said', 'file')!.state!.terminated!;
    assert.deepEqual([exitCode, message], [3, 'because\n']);
    assert.equal(statusOf('said', 'log')!.state!.terminated!.message, 'the last line\n');
  });

  it('wait for an image that is not there, and run as soon as they name another', async () => {
    const missing = machine.image('busybox:1').replace(/:1$/, ':none');
    await create('typo', { containers: [shell('main', FOREVER, { image: missing })] });
    await peer.when(() => podStatusText(peer.find('typo')!) === 'ImagePullBackOff');
    await peer.change('typo', ({ spec }) => {
      spec!.containers[0]!.image = machine.image('busybox:1');
    });
    await peer.when(() => podStatusText(peer.find('typo')!) === 'Running');
  });

  it('restart with a new image, even if their restart policy forbids restarts', async () => {
    const web = (version: 1 | 2): string => machine.image(`web:${version}`);
    await create('web', { restartPolicy: 'Never', containers: [{ name: 'main', image: web(1) }] });
    await peer.when(() => statusOf('web', 'main')?.state?.running !== undefined);
    const ask = 'wget -qO - http://127.0.0.1:8080/';
    assert.match(await outputOf('web', 'main', ask), /1/);
    await peer.change('web', ({ spec }) => {
      spec!.containers[0]!.image = web(2);
    });
    await peer.when(() => {
      const { restartCount, state } = statusOf('web', 'main')!;
      return restartCount === 1 && state?.running !== undefined;
    });
    assert.match(await outputOf('web', 'main', ask), /2/);
  });

  it('may be privileged, and keep no process of a probe that took too long', async () => {
    const securityContext = { privileged: true };
    await create('root', { containers: [shell('main', FOREVER, { securityContext })] });
    await peer.when(() => statusOf('root', 'main')?.state?.running !== undefined);
    const containerId = statusOf('root', 'main')!.containerID!.replace(/^\w+:\/\//, '');
    const command = ['sleep', '1234'];
    const target = { type: 'exec', containerId, command, timeoutMs: 1_000 } as const;
    const { signal } = new AbortController();
    const looked = createNodeProber(harness.driver()).probe(target, signal);
    assert.equal(await looked, 'no answer within 1000 ms');
    // The engine ends it a moment after the probe has given up.
    let left = command.join(' ');
    while (left.includes(command.join(' '))) left = await outputOf('root', 'main', 'ps -o args');
    // Others see it mounted over, to be read only.
    assert.equal(await outputOf('root', 'main', 'grep -c " /proc/sys " /proc/mounts'), '0\n');
  });

  const isReady = (name: string): boolean => conditionOf(peer.find(name), 'Ready') === 'True';
  const uidOf = (name: string): string => peer.find(name)!.metadata.uid;
  const waysToLose = [
    ['is killed', killSandbox],
    ['is removed behind their peer', removeSandbox],
  ] as const;
  for (const [what, lose] of waysToLose) {
    it(`are recreated, with another address, when their sandbox ${what}`, async () => {
      await create('web', {
        terminationGracePeriodSeconds: 1,
        initContainers: [shell('first', 'exit 0')],
        containers: [
          {
            name: 'main',
            image: machine.image('web:1'),
            readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 },
          },
          shell('other', FOREVER),
        ],
      });
      await peer.when(() => isReady('web'));
      const { podIP } = peer.find('web')!.status!;
      await lose(machine, uidOf('web'));
      await peer.when(() => isReady('web') && peer.find('web')?.status?.podIP !== podIP);
      for (const one of ['first', 'main', 'other']) assert.ok(statusOf('web', one)!.restartCount);
      const hosts = await outputOf('web', 'other', 'cat /etc/hosts');
      assert.ok(hosts.includes(`${peer.find('web')!.status!.podIP}\t`), hosts);
      const { view } = peer.objects;
      await peer.when(() => view.list('Event').some(({ reason }) => reason === 'SandboxChanged'));
      assert.equal(valueOf(await harness.driver().containers()).filter(isLive).length, 2);
    });
  }

  it('with hostNetwork survive the loss of their sandbox too', async () => {
    await create('host', { hostNetwork: true, containers: [shell('main', FOREVER)] });
    await peer.when(() => isReady('host'));
    await harness.loseSandbox(uidOf('host'));
    await peer.when(() => isReady('host') && statusOf('host', 'main')?.restartCount === 1);
    assert.equal(peer.find('host')?.status?.podIP, '127.0.0.1');
  });

  it('that may not run twice fail with their sandbox', async () => {
    await create('once', { restartPolicy: 'Never', containers: [shell('main', FOREVER)] });
    await peer.when(() => isReady('once'));
    await harness.loseSandbox(uidOf('once'));
    await peer.when(() => peer.find('once')?.status?.phase === 'Failed');
    assert.equal(peer.find('once')?.status?.reason, 'SandboxChanged');
  });

  it('can be debugged by an ephemeral container that targets another container', async () => {
    await create('patient', { containers: [shell('main', `: patient; ${FOREVER}`)] });
    await peer.when(() => podStatusText(peer.find('patient')!) === 'Running');
    await peer.change('patient', ({ spec }) => {
      const { restartPolicy: _policy, ...debug } = shell('debug', FOREVER);
      spec!.ephemeralContainers = [{ ...debug, targetContainerName: 'main' }];
    });
    await peer.when(() => statusOf('patient', 'debug')?.state?.running !== undefined);
    assert.match(await outputOf('patient', 'debug', 'ps'), /: patient;/);
  });
});
