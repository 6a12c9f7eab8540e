// Routine statuses and Events share their writes. Warnings do not wait for them.

import assert from 'node:assert/strict';
import type { Probe } from 'kubernetes-types/core/v1.d.ts';
import { conditionOf, createWorld, markDeleted, type World } from './containers-world.ts';

const AT_ONCE_MS = 50;
const PODS = Array.from({ length: 20 }, (_, index) => `pod-${index}`);

describe('the reports of a node', () => {
  let world: World;
  beforeEach(() => {
    world = createWorld('reports');
    world.boot();
  });
  afterEach(() => world.close());

  const isReady = (name: string): boolean => conditionOf(world.pod(name), 'Ready') === 'True';
  const warnings = (): readonly string[] =>
    world.objects.view
      .list('Event')
      .flatMap(({ type, message }) => (type === 'Warning' ? message! : []));
  const bindProbed = (readinessProbe: Probe): Promise<string> =>
    world.bind('web', {
      containers: [{ name: 'main', image: 'n', command: ['simulate'], readinessProbe }],
    });

  it('tell lost readiness and its warning at once, while other pods keep starting', async () => {
    await bindProbed({ httpGet: { path: '/', port: 80 }, periodSeconds: 1, failureThreshold: 1 });
    await world.until(() => isReady('web'));
    let failedMs: number | undefined;
    world.problem = () => {
      failedMs ??= world.simulation.nowMs();
      return 'refused';
    };
    for (let serial = 0; failedMs === undefined; serial++) {
      await world.bind(`other-${serial}`, {});
      await world.until(() => failedMs !== undefined, 40);
    }
    assert.ok(await world.until(() => !isReady('web') && warnings().length > 0));
    assert.ok(world.simulation.nowMs() - failedMs <= AT_ONCE_MS);
    assert.deepEqual(warnings(), ['Readiness probe failed: refused']);
  });

  it('need fewer writes than pods for many starts and deletions, and lose no Event', async () => {
    for (const name of PODS) await world.bind(name, {});
    const beforeStarts = world.store.proposed.length;
    assert.ok(await world.until(() => PODS.every(isReady)));
    await world.pass(3_000);
    assert.ok(world.store.proposed.length - beforeStarts < PODS.length);
    const started = world.objects.view.list('Event').filter(({ reason }) => reason === 'Started');
    assert.equal(started.length, PODS.length);

    const beforeDeletions = world.store.proposed.length + PODS.length;
    for (const name of PODS) await world.edit(name, markDeleted);
    assert.ok(await world.until(() => PODS.every((name) => world.pod(name) === undefined)));
    assert.ok(world.store.proposed.length - beforeDeletions < PODS.length);
  });

  it('store the Events of a start no later than the status that they explain', async () => {
    const reasonsOf = (name: string): readonly string[] =>
      world.objects.view
        .list('Event')
        .flatMap(({ involvedObject, reason }) => (involvedObject.name === name ? reason! : []));
    for (const name of PODS) await world.bind(name, {});
    for (const name of PODS) {
      assert.ok(await world.until(() => isReady(name)));
      assert.ok(reasonsOf(name).includes('Started'), `${name}: ${reasonsOf(name).join()}`);
    }
  });

  it('show a new container as ready soon after it listens, whatever the period of its probe', async () => {
    const listensMs = world.simulation.nowMs() + 1_500;
    world.problem = () => (world.simulation.nowMs() < listensMs ? 'refused' : undefined);
    await bindProbed({ tcpSocket: { port: 80 }, periodSeconds: 10 });
    assert.ok(await world.until(() => isReady('web')));
    assert.ok(world.simulation.nowMs() - listensMs <= 400);
    await world.pass(3_000);
    const failures = world.objects.view.list('Event').filter(({ type }) => type === 'Warning');
    assert.deepEqual(
      failures.map(({ count }) => count),
      [1],
    );
  });

  it('warn about a container that never listens, and then keep to the period of its probe', async () => {
    let probes = 0;
    world.problem = () => {
      probes++;
      return 'refused';
    };
    await bindProbed({ tcpSocket: { port: 80 }, periodSeconds: 10 });
    assert.ok(await world.until(() => warnings().length > 0, 500));
    await world.pass(4_000);
    const early = probes;
    await world.pass(30_000);
    assert.equal(probes - early, 3);
  });
});
