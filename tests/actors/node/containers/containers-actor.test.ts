// Pods bound to a peer become running containers, and their status is written to the store.

import assert from 'node:assert/strict';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { allocationKey, readAllocation } from '../../../../actors/objects/scheduling/allocation.ts';
import { conditionOf, createWorld, isRunning, markDeleted } from './containers-world.ts';
import type { World } from './containers-world.ts';

/** Events that are no warnings are written within this time. */
const EVENTS_MS = 2_100;

describe('the containers actor', () => {
  let world: World;
  beforeEach(() => {
    world = createWorld('containers');
  });
  afterEach(() => world.close());

  it('runs a pod that is bound to its node and writes its status', async () => {
    world.boot();
    await world.bind('web', {});
    assert.ok(await world.until(() => conditionOf(world.pod('web'), 'Ready') === 'True'));
    const { status } = world.pod('web')!;
    assert.equal(status?.phase, 'Running');
    assert.match(status.podIP ?? '', /^127\.70\.3\.\d+$/);
    assert.equal(status.hostIP, '127.70.3.1');
    assert.ok(status.startTime);
    const [container] = status.containerStatuses!;
    assert.equal(container?.restartCount, 0);
    assert.ok(container.state?.running?.startedAt);
    assert.match(container.containerID ?? '', /^simulated:\/\//);
    for (const type of ['PodScheduled', 'Initialized', 'ContainersReady']) {
      assert.equal(conditionOf(world.pod('web'), type), 'True', type);
    }
  });

  it('reports no pod as ready while the zone considers its node lost', async () => {
    world.boot();
    await world.bind('web', {});
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    assert.ok(await world.until(isReady));
    const setNode = async (status: string): Promise<void> => {
      const name = world.pod('web')!.spec!.nodeName!;
      const old = world.objects.view.get('Node', '', name);
      const object = {
        metadata: { name },
        ...old,
        status: { conditions: [{ type: 'Ready', status }] },
      };
      await world.settle(
        world.objects.write([{ type: old ? 'update' : 'create', kind: 'Node', object }]),
      );
    };
    await world.pass(EVENTS_MS);
    await setNode('Unknown');
    await world.edit('web', ({ status }) => {
      const ready = status!.conditions!.find(({ type }) => type === 'Ready')!;
      Object.assign(ready, { status: 'False', reason: 'NodeNotReady' });
    });
    const revision = world.objects.view.revision();
    await world.pass(5_000);
    assert.deepEqual([isReady(), world.objects.view.revision()], [false, revision]);
    await setNode('True');
    assert.ok(await world.until(isReady));
  });

  it('writes the status of a pod while another one changes without a pause', async () => {
    world.boot();
    await world.bind('busy', {});
    assert.ok(await world.until(() => conditionOf(world.pod('busy'), 'Ready') === 'True'));
    await world.bind('late', {});
    for (let step = 0; step < 300; step++) {
      await world.edit('busy', ({ metadata }) => {
        metadata!.labels = { step: String(step) };
      });
      await world.pass(10);
    }
    assert.equal(conditionOf(world.pod('late'), 'Ready'), 'True');
  });

  it('runs a pod that was bound while the driver opened, although its earlier changes arrive later', async () => {
    world.listingMs = 1_000;
    world.changeDelayMs = 1_000;
    world.boot();
    await world.pass(500);
    await world.bind('web', { nodeName: '' });
    await world.edit('web', ({ status }) => {
      status!.conditions = [{ type: 'PodScheduled', status: 'False' }];
    });
    await world.edit('web', ({ spec }) => {
      spec!.nodeName = 'node-a';
    });
    await world.pass(1_200);
    const started = world.host.running();
    await world.pass(30_000);
    assert.equal(started.length, 1);
    assert.deepEqual(world.host.running(), started);
    assert.equal(world.pod('web')?.status?.containerStatuses?.[0]?.restartCount, 0);
  });

  it('leaves pods of other nodes alone', async () => {
    world.boot();
    await world.bind('elsewhere', { nodeName: 'node-b' });
    await world.pass(5_000);
    assert.deepEqual(world.host.running(), []);
    assert.equal(world.pod('elsewhere')?.status?.phase, 'Pending');
  });

  it('runs init containers in order before the others', async () => {
    world.boot();
    const init = (name: string): { name: string; image: string; command: string[] } => ({
      name,
      image: 'none',
      command: ['simulate', 'exit=0', 'after=1000'],
    });
    await world.bind('staged', { initContainers: [init('first'), init('second')] });
    const names: string[][] = [];
    await world.until(() => {
      names.push(world.host.running().map(({ name }) => name));
      return conditionOf(world.pod('staged'), 'Ready') === 'True';
    });
    assert.deepEqual([...new Set(names.flat())], ['first', 'second', 'main']);
    assert.ok(names.every((running) => running.length <= 1));
    const inits = world.pod('staged')?.status?.initContainerStatuses;
    assert.deepEqual(
      inits?.map(({ state }) => state?.terminated?.reason),
      ['Completed', 'Completed'],
    );
  });

  it('restarts a crashing container at once, then after 10, 20, 40 s, and reports CrashLoopBackOff', async () => {
    world.boot();
    await world.bind('crashing', { command: ['simulate', 'exit=1', 'after=100'] });
    const waits: number[] = [];
    let endedMs = 0;
    for (let attempt = 0; attempt < 5; attempt++) {
      const id = `/main_${attempt}`;
      assert.ok(await world.until(() => world.host.running().some((c) => c.id.endsWith(id))));
      if (attempt > 0) waits.push(Math.round((world.simulation.nowMs() - endedMs) / 1_000));
      assert.ok(await world.until(() => world.host.running().length === 0));
      endedMs = world.simulation.nowMs();
    }
    assert.deepEqual(waits, [0, 10, 20, 40]);
    await world.pass(500);
    const [container] = world.pod('crashing')?.status?.containerStatuses ?? [];
    assert.equal(container?.state?.waiting?.reason, 'CrashLoopBackOff');
    assert.equal(container.lastState?.terminated?.exitCode, 1);
    assert.equal(container.restartCount, 4);
    assert.equal(world.pod('crashing')?.status?.phase, 'Running');
    assert.equal(conditionOf(world.pod('crashing'), 'Ready'), 'False');
    // Only the last two instances are kept.
    assert.equal(world.host.starts().size, 5);
  });

  it('backs off in the same way if the container cannot be started, and so has no start time', async () => {
    world.boot();
    await world.bind('mistyped', { command: ['simulate', 'missing'] });
    await world.pass(60_000);
    const [container] = world.pod('mistyped')?.status?.containerStatuses ?? [];
    assert.equal(container?.state?.waiting?.reason, 'CrashLoopBackOff');
    assert.equal(container.lastState?.terminated?.reason, 'StartError');
    assert.equal(container.restartCount, 3);
  });

  it('lets a pod that is not to restart succeed or fail, and frees its address', async () => {
    world.boot();
    for (const code of [0, 3]) {
      const command = ['simulate', `exit=${code}`, 'after=100'];
      await world.bind(`job-${code}`, { command, restartPolicy: 'Never' });
    }
    const isOver = (name: string, phase: string): boolean =>
      world.pod(name)?.status?.phase === phase;
    assert.ok(await world.until(() => isOver('job-0', 'Succeeded') && isOver('job-3', 'Failed')));
    await world.pass(1_000);
    assert.equal(world.host.heldAddresses(), 0);
    const [container] = world.pod('job-3')?.status?.containerStatuses ?? [];
    assert.equal(container?.state?.terminated?.exitCode, 3);
  });

  it('fails a pod whose host port is in use, until the other pod is gone', async () => {
    world.boot();
    const at = (hostIP: string) => ({
      containers: [
        {
          name: 'main',
          image: 'none',
          command: ['simulate'],
          ports: [{ containerPort: 80, hostPort: 8080, hostIP }],
        },
      ],
    });
    await world.bind('first', at(''));
    await world.until(() => isRunning(world.pod('first')));
    await world.bind('second', at('10.0.0.1'));
    assert.ok(await world.until(() => world.pod('second')?.status?.phase === 'Failed'));
    assert.equal(world.pod('second')?.status?.reason, 'NodePorts');
    await world.edit('first', markDeleted);
    await world.until(() => world.pod('first') === undefined);
    for (const hostIP of ['10.0.0.1', '10.0.0.2']) await world.bind(`at-${hostIP}`, at(hostIP));
    const names = ['at-10.0.0.1', 'at-10.0.0.2'];
    assert.ok(await world.until(() => names.every((name) => isRunning(world.pod(name)))));
  });

  it('releases the allocation of a pod when it terminates, and when it is deleted', async () => {
    world.boot();
    const job = await world.bind('job', {
      command: ['simulate', 'exit=0', 'after=100'],
      restartPolicy: 'Never',
    });
    const web = await world.bind('web', {});
    const other = await world.bind('other', {});
    const holders = (): string[] =>
      Object.keys(readAllocation(world.store.view.get(allocationKey('node-a'))));
    const held = { cpuMillis: 1, memoryBytes: 1, hostPorts: [] };
    world.store.apply({
      compare: [],
      success: [
        {
          type: 'put',
          key: allocationKey('node-a'),
          value: JSON.stringify({ [job]: held, [web]: held, [other]: held }),
        },
      ],
    });
    assert.ok(await world.until(() => world.pod('job')?.status?.phase === 'Succeeded'));
    assert.deepEqual(holders(), [web, other]);
    await world.edit('web', markDeleted);
    assert.ok(await world.until(() => world.pod('web') === undefined));
    assert.deepEqual(holders(), [other]);
    await world.remove('other');
    assert.ok(await world.until(() => holders().length === 0));
    assert.deepEqual(world.host.running(), []);
  });

  it('releases the allocation of pods that were deleted while the peer was down', async () => {
    const web = await world.bind('web', {});
    const key = allocationKey('node-a');
    const held = { cpuMillis: 1, memoryBytes: 1, hostPorts: [] };
    const value = JSON.stringify({ gone: held, [web]: held });
    world.store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    world.boot();
    const holders = (): string => Object.keys(readAllocation(world.store.view.get(key))).join();
    assert.ok(await world.until(() => holders() === web));
  });

  it('stops a deleted pod within its grace period, then removes it from the store', async () => {
    world.boot();
    await world.bind('stubborn', { command: ['simulate', 'stubborn'] });
    await world.until(() => isRunning(world.pod('stubborn')));
    const beganMs = world.simulation.nowMs();
    await world.edit('stubborn', (pod) => markDeleted(pod, 3));
    assert.ok(await world.until(() => world.pod('stubborn') === undefined));
    const tookMs = world.simulation.nowMs() - beganMs;
    assert.ok(tookMs >= 3_000 && tookMs < 3_500, `${tookMs} ms`);
    assert.deepEqual(world.host.running(), []);
    assert.equal(world.host.heldAddresses(), 0);
  });

  it('stops a deleted pod that a finalizer retains, releases its allocation, and does not run it again', async () => {
    const keeper = 'example.com/backup';
    world.boot();
    const uid = await world.bind('kept', { restartPolicy: 'Always' });
    await world.until(() => isRunning(world.pod('kept')));
    const key = allocationKey('node-a');
    const value = JSON.stringify({ [uid]: { cpuMillis: 1, memoryBytes: 1, hostPorts: [] } });
    world.store.apply({ compare: [], success: [{ type: 'put', key, value }] });
    await world.edit('kept', (pod) => {
      markDeleted(pod);
      pod.metadata!.finalizers = [keeper];
    });
    const hasEnded = (): boolean => world.pod('kept')?.metadata?.deletionGracePeriodSeconds === 0;
    assert.ok(await world.until(hasEnded));
    assert.equal(world.host.heldAddresses(), 0);
    assert.equal(world.store.view.get(key), undefined);
    const status = world.pod('kept')?.status;
    const revision = world.store.view.revision();
    world.crash();
    world.boot();
    await world.pass(60_000);
    assert.equal(world.store.view.revision(), revision, 'there is nothing more to say of it');
    await world.edit('kept', (pod) => (pod.metadata!.labels = { seen: 'yes' }));
    await world.pass(10_000);
    assert.deepEqual(world.pod('kept')?.status, status);
    assert.equal(world.host.running().length, 0);
    // A controller removed its finalizer. The API would have deleted the pod itself.
    await world.edit('kept', (pod) => (pod.metadata!.finalizers = []));
    assert.ok(await world.until(() => world.pod('kept') === undefined));
  });

  it('removes at once a pod that was deleted before it started here', async () => {
    await world.bind('early', {});
    await world.edit('early', markDeleted);
    world.boot();
    assert.ok(await world.until(() => world.pod('early') === undefined));
    assert.equal(world.host.starts().size, 0);
  });

  it('takes running pods over after a crash of the peer: same containers, same counts', async () => {
    world.boot();
    await world.bind('web', {});
    await world.until(() => isRunning(world.pod('web')));
    const before = world.pod('web')!;
    const running = world.host.running();
    world.crash();
    world.boot();
    await world.pass(5_000);
    assert.deepEqual(world.host.running(), running);
    assert.deepEqual(world.pod('web'), before);
    await world.edit('web', markDeleted);
    assert.ok(await world.until(() => world.pod('web') === undefined));
  });

  it('learns after a crash how containers ended meanwhile', async () => {
    world.boot();
    const command = ['simulate', 'exit=7', 'after=2000'];
    await world.bind('job', { command, restartPolicy: 'Never' });
    await world.until(() => isRunning(world.pod('job')));
    world.crash();
    await world.pass(5_000);
    world.boot();
    assert.ok(await world.until(() => world.pod('job')?.status?.phase === 'Failed'));
    const [container] = world.pod('job')?.status?.containerStatuses ?? [];
    assert.equal(container?.state?.terminated?.exitCode, 7);
  });

  it('notices a container that exits while the restarted peer lists its pods', async () => {
    world.boot();
    const command = ['simulate', 'exit=3', 'after=5000'];
    await world.bind('job', { command, restartPolicy: 'Never' });
    await world.until(() => isRunning(world.pod('job')));
    world.crash();
    world.listingMs = 10_000;
    world.boot();
    assert.ok(await world.until(() => world.pod('job')?.status?.phase === 'Failed'));
  });

  it('starts containers again after the machine itself was restarted', async () => {
    world.boot();
    await world.bind('web', {});
    await world.until(() => isRunning(world.pod('web')));
    world.crash();
    world.host.reboot();
    world.boot();
    assert.ok(await world.until(() => world.host.running().length === 1));
    await world.pass(1_000);
    const [container] = world.pod('web')?.status?.containerStatuses ?? [];
    assert.equal(container?.restartCount, 1);
    assert.equal(container.lastState?.terminated?.reason, 'ContainerStatusUnknown');
  });

  it('stops pods that were deleted while the peer was down, but only once it has synced', async () => {
    world.boot();
    await world.bind('lost', {});
    await world.bind('kept', {});
    await world.until(() => world.host.running().length === 2);
    world.crash();
    await world.remove('lost');
    world.barrier = async () => failed(new SkeinError('unavailable', 'no quorum'));
    world.boot();
    await world.pass(20_000);
    assert.equal(world.host.running().length, 2);
    world.barrier = async () => ok(0);
    assert.ok(await world.until(() => world.host.running().length === 1));
    assert.equal(world.host.heldAddresses(), 1);
  });

  for (const isPeerAway of [false, true])
    it(`starts a pod only after a removed one with its claim has ended${isPeerAway ? ', also after a restart' : ''}`, async () => {
      world.volumes = {
        prepare: async () => ok(undefined),
        mountsOf: async () => ok([]),
        usage: async () => ok([]),
        pods: async () => ok([]),
        release: async () => ok(undefined),
      };
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
      world.boot();
      await world.bind('old', { command: ['simulate', 'stubborn'], volumes });
      assert.ok(await world.until(() => isRunning(world.pod('old'))));
      if (isPeerAway) world.crash();
      await world.remove('old');
      await world.bind('new', { volumes });
      if (isPeerAway) world.boot();
      const hasStarted = (): boolean => {
        assert.ok(world.host.running().length <= 1, 'both pods run');
        return isRunning(world.pod('new'));
      };
      assert.ok(await world.until(hasStarted));
    });

  it('detaches volumes of pods that are no longer in the store, even if their driver starts later', async () => {
    const left = new Set(['forgotten']);
    let isDriverThere = false;
    world.volumes = {
      prepare: async () => ok(undefined),
      mountsOf: async () => ok([]),
      usage: async () => ok([]),
      pods: async () => ok([...left]),
      release: async (uid) => {
        if (!isDriverThere) return failed(new SkeinError('unavailable', 'no driver'));
        left.delete(uid);
        return ok(undefined);
      },
    };
    world.boot();
    await world.pass(10_000);
    isDriverThere = true;
    assert.ok(await world.until(() => left.size === 0));
  });

  it('stops a pod that vanishes from the store, and runs a new pod with the same name', async () => {
    world.boot();
    await world.bind('web', {});
    await world.until(() => isRunning(world.pod('web')));
    await world.remove('web');
    const uid = await world.bind('web', {});
    assert.ok(await world.until(() => isRunning(world.pod('web'))));
    await world.pass(5_000);
    assert.deepEqual(
      world.host.running().map(({ podUid }) => podUid),
      [uid],
    );
  });

  it('keeps pods running while the store is unavailable, and reports afterwards', async () => {
    world.boot();
    const uid = await world.bind('web', { command: ['simulate', 'exit=1', 'after=30000'] });
    await world.until(() => isRunning(world.pod('web')));
    await world.pass(1_000);
    const held = world.store.hold();
    await world.pass(35_000);
    assert.ok(world.host.running().some(({ podUid, attempt }) => podUid === uid && attempt === 1));
    held.release();
    const restarts = (): number =>
      world.pod('web')?.status?.containerStatuses?.[0]?.restartCount ?? 0;
    assert.ok(await world.until(() => restarts() >= 1));
  });

  it('derives the status again after a write conflict', async () => {
    world.boot();
    await world.bind('web', {});
    await world.bind('other', {});
    for (let i = 0; i < 20; i++) {
      await world.edit('web', (pod) => {
        pod.metadata!.labels = { count: String(i) };
      });
      await world.pass(7);
    }
    assert.ok(
      await world.until(() => isRunning(world.pod('web')) && isRunning(world.pod('other'))),
    );
    assert.equal(world.pod('web')?.metadata?.labels?.['count'], '19');
  });

  it('writes nothing while nothing changes, although probes keep running', async () => {
    world.boot();
    const probe = { httpGet: { path: '/ready', port: 80 }, periodSeconds: 1 };
    await world.bind('web', {
      containers: [{ name: 'main', image: 'n', command: ['simulate'], readinessProbe: probe }],
    });
    await world.until(() => conditionOf(world.pod('web'), 'Ready') === 'True');
    await world.pass(EVENTS_MS);
    const writes = world.store.proposed.length;
    await world.pass(60_000);
    assert.equal(world.store.proposed.length, writes);
  });

  it('keeps probing and restarting when the wall clock is set back', async () => {
    world.boot();
    world.problem = () => 'refused';
    const probe = { httpGet: { path: '/ready', port: 80 }, periodSeconds: 1 };
    await world.bind('web', {
      containers: [{ name: 'main', image: 'n', command: ['simulate'], readinessProbe: probe }],
    });
    await world.bind('loop', {
      containers: [{ name: 'main', image: 'n', command: ['simulate', 'exit=1', 'after=10'] }],
    });
    await world.pass(15_000);
    world.jump(-3_600_000);
    const before = world.host.starts().size;
    world.problem = () => undefined;
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    assert.ok(await world.until(isReady, 3_000));
    assert.ok(await world.until(() => world.host.starts().size > before));
  });

  it('takes a pod out of service when its readiness probe fails, and restarts it when its liveness probe does', async () => {
    world.boot();
    let failing = '';
    world.problem = (path) => (path === failing ? 'refused' : undefined);
    const probe = (path: string): object => ({
      httpGet: { path, port: 80 },
      periodSeconds: 1,
      failureThreshold: 2,
    });
    await world.bind('web', {
      containers: [
        {
          name: 'main',
          image: 'none',
          command: ['simulate'],
          readinessProbe: probe('/ready'),
          livenessProbe: probe('/live'),
        },
      ],
    });
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    assert.ok(await world.until(isReady));
    world.isFrozen = true;
    for (failing of ['/ready', '/live']) assert.ok(!(await world.until(() => !isReady(), 10_000)));
    world.isFrozen = false;
    failing = '/ready';
    assert.ok(await world.until(() => !isReady(), 4_000));
    assert.equal(world.host.starts().size, 1);
    failing = '/live';
    assert.ok(await world.until(() => world.host.starts().size === 2));
    failing = '';
    const restarts = (): number | undefined =>
      world.pod('web')?.status?.containerStatuses?.[0]?.restartCount;
    assert.ok(await world.until(() => restarts() === 1 && isReady()));
  });

  it('gives a pod whose sandbox was lost another one with another address, and says so', async () => {
    world.boot();
    const uid = await world.bind('web', {});
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    await world.until(isReady);
    const { podIP } = world.pod('web')!.status!;
    const serving: boolean[] = [];
    world.reportServing = (_uid, isServing) => serving.push(isServing);
    world.host.loseSandbox(uid);
    assert.ok(await world.until(() => isReady() && world.pod('web')?.status?.podIP !== podIP));
    assert.deepEqual([serving.includes(false), serving.at(-1)], [true, true]);
    assert.equal(world.pod('web')?.status?.containerStatuses?.[0]?.restartCount, 1);
    assert.deepEqual([world.host.running().length, world.host.heldAddresses()], [1, 1]);
    await world.pass(EVENTS_MS);
    const said = world.objects.view.list('Event').find(({ reason }) => reason === 'SandboxChanged');
    assert.equal(said?.message, 'Pod sandbox changed, it will be killed and re-created.');
  });

  it('does so for one that was lost while the peer was away', async () => {
    world.boot();
    const uid = await world.bind('web', {});
    await world.until(() => isRunning(world.pod('web')));
    world.crash();
    world.host.loseSandbox(uid);
    world.boot();
    const restarts = (): number | undefined =>
      world.pod('web')?.status?.containerStatuses?.[0]?.restartCount;
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    assert.ok(await world.until(() => restarts() === 1 && isReady()));
    assert.deepEqual([world.host.running().length, world.host.heldAddresses()], [1, 1]);
  });

  it('keeps a ready pod ready while the peer restarts', async () => {
    const probe = { httpGet: { path: '/', port: 80 }, periodSeconds: 5, initialDelaySeconds: 5 };
    world.boot();
    await world.bind('web', {
      containers: [{ name: 'main', image: 'n', command: ['simulate'], readinessProbe: probe }],
    });
    const isReady = (): boolean => conditionOf(world.pod('web'), 'Ready') === 'True';
    assert.ok(await world.until(isReady));
    world.crash();
    world.boot();
    let stayed = true;
    world.objects.view.watch(['Pod'], () => (stayed &&= isReady()));
    await world.pass(30_000);
    assert.ok(stayed && isReady());
  });

  it('says why a container without a command cannot run', async () => {
    world.boot();
    await world.bind('imageonly', { containers: [{ name: 'main', image: 'nginx' }] });
    const waiting = (): { reason?: string; message?: string } | undefined =>
      world.pod('imageonly')?.status?.containerStatuses?.[0]?.state?.waiting;
    assert.ok(await world.until(() => waiting()?.reason === 'CreateContainerError'));
    assert.match(waiting()?.message ?? '', /has no command/);
    assert.equal(world.pod('imageonly')?.status?.phase, 'Pending');
    await world.edit('imageonly', markDeleted);
    assert.ok(await world.until(() => world.pod('imageonly') === undefined));
  });

  it('says why a process cannot have an image as a volume', async () => {
    world.boot();
    const volumeMounts = [{ name: 'model', mountPath: '/model' }];
    const model = { name: 'model', image: { reference: 'model:1' } };
    await world.bind('mounting', {
      containers: [{ name: 'main', image: 'none', command: ['simulate'], volumeMounts }],
      volumes: [model],
    });
    const waiting = () => world.pod('mounting')?.status?.containerStatuses?.[0]?.state?.waiting;
    assert.ok(await world.until(() => waiting()?.reason === 'CreateContainerError'));
    assert.match(
      waiting()?.message ?? '',
      /^volume "model" is an image volume, .* containerd or CRI-O$/,
    );
  });

  it('records Events that count repetitions', async () => {
    world.boot();
    await world.bind('crashing', { command: ['simulate', 'exit=1', 'after=100'] });
    await world.pass(60_000);
    const events = world.objects.view.list('Event', 'default');
    const started = events.find(({ reason }) => reason === 'Started');
    assert.equal(started?.involvedObject.name, 'crashing');
    assert.ok((started.count ?? 0) >= 3);
    assert.equal(events.find(({ reason }) => reason === 'BackOff')?.type, 'Warning');
  });

  it('gives the same run for the same seed', async () => {
    const run = async (): Promise<string> => {
      const one = createWorld('same', {
        startMs: [1, 3_000],
        crashChance: 0.5,
        crashWithinMs: 20_000,
        hangChance: 0.3,
      });
      one.boot();
      for (let i = 0; i < 8; i++) await one.bind(`pod-${i}`, { command: ['server'] });
      await one.pass(30_000);
      one.crash();
      one.boot();
      await one.pass(30_000);
      for (let i = 0; i < 8; i++) await one.edit(`pod-${i}`, markDeleted);
      assert.ok(await one.until(() => one.objects.view.list('Pod').length === 0));
      for (const count of one.host.starts().values()) assert.equal(count, 1);
      assert.equal(one.host.heldAddresses(), 0);
      const digest = one.simulation.digest();
      await one.close();
      return digest;
    };
    assert.equal(await run(), await run());
  });
});
