// The CRI requests sent to an engine, and the handling of its responses, against a fake of releases that are not
// installed here.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { createServer as createSocketServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { createCriContainerDriver } from '../../../../actors/node/containers/cri/cri-container-driver.ts';
import { readEngineMachine } from '../../../../actors/node/containers/cri/engine-machine.ts';
import { createEngineNetwork } from '../../../../actors/node/containers/cri/engine-network.ts';
import { findEngine } from '../../../../actors/node/containers/cri/find-engine.ts';
import { containerRequest } from '../../../../actors/node/containers/cri/container-request.ts';
import type { ContainerDriver } from '../../../../actors/node/containers/driver/container-driver.ts';
import type { PodConfig } from '../../../../actors/node/containers/driver/pod-config.ts';
import {
  containerConfigOf,
  podConfigOf,
} from '../../../../actors/node/containers/manifest/container-plan.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { createSystemClock, ok } from '../../../../runtime/index.ts';
import { createAuthority } from '../../api/certificates.ts';
import { containerConfig, podConfig, valueOf } from './driver-compliance.ts';
import { NETWORK, READY, startFakeEngine, type FakeEngine } from './fake-engine.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const WARNED = {
  type: 'ContainerdHasNoDeprecationWarnings',
  status: false,
  message: '{"io.containerd.deprecation/cri-registry-mirrors":"use config_path"}',
};
/** With all that the newest engines can. */
const able = {
  Status: () => ({
    status: { conditions: [READY, NETWORK, WARNED] },
    features: { supplementalGroupsPolicy: true },
    runtimeHandlers: [{ name: '', features: { userNamespaces: true } }],
  }),
};
const objects = { get: () => undefined, list: () => [] };
const node = {
  name: 'node-a',
  hostIP: '10.0.0.1',
  memoryBytes: 2 ** 30,
  clusterDomain: 'cluster.local',
  dns: { servers: [], searches: [], options: [] },
};

let serial = 0;
const podOf = (spec: Partial<PodSpec>): Stored<'Pod'> => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'p', namespace: 'default', uid: `fake-pod-${serial++}`, resourceVersion: '1' },
  spec: { containers: [{ name: 'main', image: 'busybox:1' }], ...spec },
});

describe('a container engine', () => {
  let engine: FakeEngine;
  let drivers: ContainerDriver[] = [];
  const begin = async (special?: Parameters<typeof startFakeEngine>[0]): Promise<void> => {
    engine = await startFakeEngine(special);
  };
  const open = async (owner = 'peer'): Promise<ContainerDriver> => {
    const { socket, directory } = engine;
    const log = createRingLogger(createSystemClock());
    const driver = createCriContainerDriver({ socket, owner, directory, log });
    valueOf(await driver.open());
    drivers.push(driver);
    return driver;
  };
  afterEach(async () => {
    for (const driver of drivers) {
      // Including its cgroup, which is on this machine.
      for (const { config } of valueOf(await driver.pods()))
        valueOf(await driver.removePod(config.uid));
      await driver.close();
    }
    drivers = [];
    engine.close();
  });
  const runContainer = async (driver: ContainerDriver, pod = podConfig()): Promise<string> => {
    valueOf(await driver.runPod(pod));
    const id = valueOf(await driver.createContainer(containerConfig(pod, ['sleep'])));
    valueOf(await driver.startContainer(id));
    return id;
  };
  const sandboxOf = (spec: Partial<PodSpec>): PodConfig =>
    valueOf(podConfigOf(podOf(spec), node, objects));

  /** Where it says that it looks for networks and plugins. */
  const networkInfo = () => {
    const places = { PluginConfDir: engine.directory, PluginDirs: [join(engine.directory, 'bin')] };
    return { cniconfig: JSON.stringify(places) };
  };

  it('is accepted despite deprecation warnings, and rejected if it cannot have a network', async () => {
    await begin(able);
    assert.equal(valueOf(await findEngine([engine.socket])).name, 'fake 1');
    engine.close();
    const message = 'cni plugin not initialized';
    const conditions = [READY, { ...NETWORK, status: false, message }];
    await begin({ Status: () => ({ status: { conditions }, info: networkInfo() }) });
    writeFileSync(join(engine.directory, '10-others.conflist'), '{');
    const found = await findEngine([engine.socket]);
    const why = /NetworkReady: cni plugin.*its CNI configuration in .* does not work/;
    assert.match(found.ok ? '' : found.error.message, why);
  });

  it('is called slow, not unfit, if it does not answer in time', async () => {
    await begin({ Status: () => ({ status: { conditions: [] } }) });
    const socket = join(engine.directory, 'slow.sock');
    const slow = createSocketServer((connection) => connection.resume().unref()).listen(socket);
    const found = await Promise.all([findEngine([socket]), findEngine([engine.socket])]);
    slow.close();
    assert.deepEqual(
      found.map((one) => one.ok || one.error.details['isSlow']),
      [true, false],
    );
    assert.ok(found.every((one) => !one.ok));
  });

  it('reveals an image for another architecture, whether it accepts or refuses it', async () => {
    const info = { info: JSON.stringify({ imageSpec: { architecture: 's390x' } }) };
    await begin({
      ImageStatus: () => ({ image: { id: 'a' }, info }),
      PullImage: () => assert.fail('no match for platform in manifest: not found'),
    });
    const images = (await open()).images!;
    assert.equal(valueOf(await images.find('app:1'))?.mismatch?.image, 's390x');
    const pulled = await images.pull('app:2', undefined);
    assert.ok(!pulled.ok && pulled.error.details['noVariant'] !== undefined);
  });

  it('uses the network that its peer configures, and loses it again', async () => {
    const file = (): string => join(engine.directory, '05-skein.conflist');
    await begin({
      Status: () => ({
        status: { conditions: [READY, { ...NETWORK, status: existsSync(file()) }] },
        info: networkInfo(),
      }),
    });
    const network = createEngineNetwork(engine.socket);
    assert.equal(valueOf(await network.isFree()), true);
    assert.equal(await network.isReady(), false);
    valueOf(await network.configure('{}'));
    assert.equal(await network.isReady(), true);
    assert.equal(valueOf(await network.isFree()), true, 'it is still the one of this program');
    await network.remove();
    assert.equal(await network.isReady(), false);
    valueOf(await network.configure('{}'));
    engine.close();
    await network.remove();
    assert.ok(!existsSync(file()), 'also when it does not answer any more');
  });

  it('is told with the sandbox that one of its containers is privileged', async () => {
    await begin();
    const driver = await open();
    const securityContext = { privileged: true };
    valueOf(await driver.runPod(sandboxOf({ containers: [{ name: 'main', securityContext }] })));
    valueOf(await driver.runPod(sandboxOf({})));
    const told = engine.asked('RunPodSandbox').map(({ config }) => config?.linux?.securityContext);
    assert.deepEqual(
      told.map((one) => one?.privileged),
      [true, false],
    );
  });

  it('gets the CDI names of devices, or the container is refused if it would ignore them', async () => {
    const version = (runtimeName: string, runtimeVersion: string) => ({
      Version: () => ({ runtimeName, runtimeVersion }),
    });
    const told = (config: string) => ({ Status: () => ({ ...able.Status(), info: { config } }) });
    const create = async () => {
      const driver = await open();
      const pod = podConfig();
      valueOf(await driver.runPod(pod));
      const devices = ['example.com/gpu=gpu-0'];
      return driver.createContainer({ ...containerConfig(pod, ['sleep']), devices });
    };
    await begin({ ...version('containerd', '2.1.0'), ...told('{"enableCDI": true}') });
    valueOf(await create());
    const [asked] = engine.asked('CreateContainer');
    assert.deepEqual(asked?.config?.CDIDevices, [{ name: 'example.com/gpu=gpu-0' }]);
    for (const [special, why] of [
      [version('containerd', '1.6.20~ds1'), /containerd 1\.7 or later/],
      [{ ...version('containerd', 'v1.7.9'), ...told('{"enableCDI":false}') }, /enable_cdi = true/],
    ] as const) {
      for (const driver of drivers) await driver.close();
      drivers = [];
      engine.close();
      await begin(special);
      const refused = await create();
      assert.match(refused.ok ? '' : refused.error.message, why);
    }
  });

  it('gets SELinux, AppArmor, procMount, the policy for groups and the stop signal as the manifest has them', async () => {
    await begin(able);
    const driver = await open();
    const seLinuxOptions = { type: 'spc_t', level: 's0:c1,c2' };
    const pod = podOf({
      securityContext: { seLinuxOptions, supplementalGroupsPolicy: 'Strict' } as object,
      containers: [
        {
          name: 'main',
          image: 'busybox:1',
          securityContext: {
            procMount: 'Unmasked',
            appArmorProfile: { type: 'Localhost', localhostProfile: 'tight' },
          },
          lifecycle: { stopSignal: 'SIGRTMIN+3' } as object,
        },
      ],
    });
    const config = valueOf(podConfigOf(pod, node, objects));
    const sandbox = valueOf(await driver.runPod(config));
    const parts = { node, objects, sandbox, mounts: [], image: undefined, target: undefined };
    const container = valueOf(containerConfigOf(pod, pod.spec!.containers[0]!, 0, parts));
    valueOf(await driver.createContainer(container));
    const [run] = engine.asked('RunPodSandbox');
    const whole = run!.config!.linux!.securityContext!;
    assert.deepEqual(
      [whole.selinuxOptions?.type, whole.supplementalGroupsPolicy],
      ['spc_t', 'Strict'],
    );
    const [create] = engine.asked('CreateContainer');
    const own = create!.config!.linux!.securityContext!;
    assert.deepEqual(own.selinuxOptions, { user: '', role: '', ...seLinuxOptions });
    assert.equal(own.supplementalGroupsPolicy, 'Strict');
    assert.deepEqual(own.apparmor, { profileType: 'Localhost', localhostRef: 'tight' });
    assert.deepEqual([own.maskedPaths, own.readonlyPaths], [[], []]);
    assert.equal(create!.config!.stopSignal, 'SIGNAL_SIGRTMINPLUS3');
  });

  it('gives each pod with a user namespace distinct host ids, in its volumes too', async () => {
    await begin(able);
    const driver = await open();
    const configs = [sandboxOf({ hostUsers: false }), sandboxOf({ hostUsers: false })];
    const made = await Promise.all(configs.map((config) => driver.runPod(config)));
    const first = made.map((one) => valueOf(one).config.userIds!.first);
    assert.notEqual(first[0], first[1]);
    const mounts = [{ hostPath: '/tmp', containerPath: '/data', isReadOnly: false }];
    const config = { ...containerConfig(configs[0]!, ['sleep']), mounts };
    valueOf(await driver.createContainer(config));
    const ids = [{ hostId: first[0], containerId: 0, length: 65_536 }];
    const [{ config: asked } = { config: null }] = engine.asked('CreateContainer');
    assert.deepEqual(asked!.linux!.securityContext!.namespaceOptions!.usernsOptions, {
      mode: 'POD',
      uids: ids,
      gids: ids,
    });
    assert.deepEqual(asked!.mounts[0]!.uidMappings, ids);
  });

  it('that supports image volumes gets the image and the subPath', async () => {
    await begin({ Version: () => ({ runtimeName: 'cri-o', runtimeVersion: '1.33.1' }) });
    const driver = await open();
    const pod = valueOf(await driver.runPod(sandboxOf({}))).config;
    const mount = { image: 'sha256:1', imageName: 'site:1', subPath: 'www', containerPath: '/a' };
    valueOf(await driver.createContainer(containerConfig(pod, ['sh'], { imageMounts: [mount] })));
    const [{ config: asked } = { config: null }] = engine.asked('CreateContainer');
    const { image, imageSubPath, containerPath, hostPath, readonly } = asked!.mounts[0]!;
    assert.deepEqual(
      [image?.image, image?.userSpecifiedImage, imageSubPath, containerPath, hostPath, readonly],
      ['sha256:1', 'site:1', 'www', '/a', '', true],
    );
  });

  it('that would ignore a field of the manifest is not called, and the error names the field', async () => {
    await begin({
      // One that is older than the field keeps no signal.
      ContainerStatus: ({ containerId }) => ({
        status: { ...engine.containers.get(containerId), stopSignal: 'SIGNAL_RUNTIME_DEFAULT' },
      }),
    });
    const driver = await open();
    const refusal = async (spec: object): Promise<string> => {
      const made = await driver.runPod(sandboxOf(spec));
      return made.ok ? 'none' : made.error.message;
    };
    assert.match(await refusal({ hostUsers: false }), /^spec\.hostUsers: false: /);
    const securityContext = { supplementalGroupsPolicy: 'Strict' };
    assert.match(await refusal({ securityContext }), /supplementalGroupsPolicy: Strict: /);
    assert.deepEqual(engine.asked('RunPodSandbox'), []);

    const pod = podConfig();
    valueOf(await driver.runPod(pod));
    const config = { ...containerConfig(pod, ['sleep']), stopSignal: 'SIGUSR1' };
    const created = await driver.createContainer(config);
    assert.match(created.ok ? '' : created.error.message, /^lifecycle\.stopSignal: .*SIGUSR1/);
    assert.equal(engine.containers.size, 0);
  });

  it('gets no feature queries for a pod that needs no optional feature', async () => {
    await begin();
    const driver = await open();
    await runContainer(driver);
    // The driver asks for the state directory, and the first pod for the name of the sandbox image.
    assert.deepEqual(engine.asked('Status'), [{ verbose: true }, { verbose: true }]);
  });

  it('masks the paths that Kubernetes masks, and kills the whole container on OOM', () => {
    const { hiddenPaths } = readEngineMachine();
    for (const path of ['/proc/interrupts', '/sys/devices/virtual/powercap', '/proc/kcore']) {
      assert.ok(hiddenPaths.includes(path), path);
    }
    const pod = podConfig();
    const unified = (hasUnifiedGroups: boolean): object | undefined => {
      const machine = { hiddenPaths, hasUnifiedGroups, hasSelinux: false };
      return containerRequest(containerConfig(pod, ['x']), pod, 'peer', machine).linux?.resources
        ?.unified;
    };
    assert.deepEqual(unified(true), { 'memory.oom.group': '1' });
    assert.equal(unified(false), undefined);
  });

  it('relabels pod-only volumes for SELinux, and no host directory', () => {
    const pod = podConfig();
    const mounts = [true, false].map((isOwned) => ({
      hostPath: '/x',
      containerPath: `/${isOwned}`,
      isReadOnly: false,
      isOwned,
    }));
    const labelled = (hasSelinux: boolean): readonly (boolean | undefined)[] => {
      const machine = { ...readEngineMachine(), hasSelinux };
      const config = { ...containerConfig(pod, ['x']), mounts };
      const asked = containerRequest(config, pod, 'peer', machine);
      return (asked.mounts ?? []).map(({ selinuxRelabel }) => selinuxRelabel);
    };
    assert.deepEqual(labelled(true), [true, false]);
    assert.deepEqual(labelled(false), [false, false]);
  });

  it('reports the addresses of a pod in both families, IPv4 first', async () => {
    let ips = ['fd00::5', '10.1.0.5'];
    await begin({
      PodSandboxStatus: ({ podSandboxId }) => {
        const [ip, other] = ips;
        const network = { ip, additionalIps: [{ ip: other }] };
        return { status: { ...engine.sandboxes.get(podSandboxId), network } };
      },
    });
    const driver = await open();
    for (const _ of ips) {
      const { address, otherAddress } = valueOf(await driver.runPod(podConfig()));
      assert.deepEqual([address, otherAddress], ['10.1.0.5', 'fd00::5']);
      ips = ips.toReversed();
    }
  });

  it('ends a command that takes too long', async () => {
    await begin({
      ExecSync: ({ cmd }) => ({ exitCode: 3, stdout: Buffer.from(`${cmd.join(' ')} failed`) }),
    });
    const driver = await open();
    const id = await runContainer(driver);
    const ended = valueOf(await driver.run!(id, ['check', 'all'], 1_500));
    assert.deepEqual(ended, { exitCode: 3, output: 'check all failed' });
    assert.equal(engine.asked('ExecSync')[0]!.timeout, 2);
  });

  it('has no timeout for an image pull', async () => {
    const deadlines: (Date | number)[] = [];
    const image = { id: 'sha256:1', repoTags: ['big:1'] };
    await begin({
      PullImage: (_request, deadline) => {
        deadlines.push(deadline);
        return { imageRef: image.id };
      },
      ImageStatus: () => ({ image }),
    });
    valueOf(await (await open()).images!.pull('big:1', undefined));
    assert.deepEqual(deadlines, [Infinity]);
  });

  it('that pins no image still keeps its sandbox image', async () => {
    const images = [{ id: 'sha256:1' }, { id: 'sha256:2' }];
    await begin({
      ListImages: () => ({ images }),
      ImageStatus: ({ image }) => ({ image: image?.image === 'pause:3.6' ? images[1] : undefined }),
      Status: ({ verbose }) => ({
        info: verbose ? { config: '{"registry":{},"sandboxImage":"pause:3.6"}' } : {},
      }),
    });
    const held = valueOf(await (await open()).images!.list());
    assert.deepEqual(
      held.map(({ isPinned }) => isPinned),
      [false, true],
    );
  });

  it('notifies each of its clients of an exit, even if others receive its events first', async () => {
    await begin({
      // Polling alone shows nothing.
      ListContainers: () => ({
        containers: [...engine.containers.values()].map(({ id, labels }) => {
          return { id, labels, state: 'CONTAINER_RUNNING' };
        }),
      }),
    });
    const users = [await open('kubelet'), await open('peer')];
    const ids = [await runContainer(users[0]!), await runContainer(users[1]!)];
    for (const [i, user] of users.entries()) {
      const ended = new Promise<string>((resolve) => {
        user.watch(({ id, state }) => id === ids[i] && state === 'exited' && resolve(id));
      });
      engine.containers.set(ids[i]!, {
        ...engine.containers.get(ids[i]!),
        state: 'CONTAINER_EXITED',
      });
      engine.tellExit(ids[i]!);
      assert.equal(await ended, ids[i]);
    }
  });

  it('is told to stop a container in an unknown state before its exit is reported', async () => {
    await begin();
    const driver = await open();
    const id = await runContainer(driver);
    const ended = new Promise<readonly number[]>((resolve) => {
      driver.watch(({ state }) => {
        if (state === 'exited')
          resolve(engine.asked('StopContainer').map(({ timeout }) => timeout));
      });
    });
    const known = engine.containers.get(id);
    engine.containers.set(id, { ...known, state: 'CONTAINER_UNKNOWN' });
    engine.tellExit(id);
    // With the grace of its pod.
    assert.deepEqual(await ended, [1]);
  });

  const failAsShim = (): never => {
    throw new Error('ttrpc: closed');
  };

  for (const [outcome, StopContainer] of Object.entries({
    success: () => ({}),
    'an error': failAsShim,
  })) {
    it(`may answer a stop with ${outcome} before it has recorded the exit`, async () => {
      let inspections = 0;
      await begin({
        StopContainer,
        ContainerStatus: ({ containerId }) => {
          const status = engine.containers.get(containerId);
          const hasExited = engine.asked('StopContainer').length > 0 && ++inspections > 1;
          return { status: hasExited ? { ...status, state: 'CONTAINER_EXITED' } : status };
        },
      });
      const driver = await open();
      assert.deepEqual(await driver.stopContainer(await runContainer(driver), 0), ok(undefined));
    });
  }

  it('gives the reason if a container keeps running after a stop', async () => {
    await begin({ StopContainer: failAsShim });
    const driver = await open();
    const stopped = await driver.stopContainer(await runContainer(driver), 0);
    assert.match(stopped.ok ? '' : stopped.error.message, /ttrpc: closed/);
  });

  it('may serve its streams over TLS', async () => {
    const authority = await createAuthority('CN=engine');
    const { certificate, key } = await authority.issue('CN=engine', 'server');
    const streams = createServer({ cert: certificate, key }, (_request, response) => {
      response.writeHead(403).end();
    });
    await new Promise<void>((resolve) => streams.listen(0, '127.0.0.1', resolve));
    const { port } = streams.address() as AddressInfo;
    await begin({ Exec: () => ({ url: `https://127.0.0.1:${port}/exec/1` }) });
    const driver = await open();
    const id = await runContainer(driver);
    const options = { container: '', command: ['sh'], stdin: false, tty: false };
    const session = await driver.exec(id, options);
    streams.close();
    assert.match(session.ok ? '' : session.error.message, /HTTP 403 instead of SPDY/);
  });
});
