// When this machine's ingress proxy is updated, and when it is restarted.

import assert from 'node:assert/strict';
import type { HttpProxy } from '../../../../actors/node/ingress/http-proxy.ts';
import { ingressActor } from '../../../../actors/node/ingress/ingress-actor.ts';
import {
  createActorSystem,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { viewOf } from '../../objects/view-of.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

/** One Ingress at a proxy that answers with `next`, in virtual time. */
function startScene(more: Parameters<typeof viewOf>[0] = []) {
  const simulation = createSimulation(1);
  const host = simulation.peer('a');
  const system = createActorSystem({
    peer: 'a',
    clock: host.clock,
    random: host.random,
    dispatcher: host.dispatcher,
    log: createRingLogger(host.clock, 10),
    onFailure: (path, error) => {
      throw new Error(`${path} failed`, { cause: error });
    },
  });
  const scene = {
    starts: 0,
    end: (): void => undefined,
    next: ok(undefined) as Result<void>,
    told: [] as (boolean | undefined)[],
    message: '',
    drains: [] as number[],
    rejects: false,
    problem: undefined as string | undefined,
    changed: (): void => undefined,
  };
  const proxy: HttpProxy = {
    serve: async ({ sections: [first] }) => {
      scene.starts++;
      if (!scene.rejects || first!.lines.length > 0) return scene.next;
      return failed(new SkeinError('invalid', 'no', { refused: `gone\n${first!.name}` }));
    },
    programProblem: () => scene.problem,
    onEnd: (ended) => {
      scene.end = ended;
      return () => undefined;
    },
    end: async (drainTimeoutMs = 0) => ok(void scene.drains.push(drainTimeoutMs)),
  };
  const view = viewOf([
    ...more,
    {
      kind: 'IngressClass',
      object: { metadata: { name: 'skein' }, spec: { controller: 'skein.dev/ingress' } },
    },
    {
      kind: 'Ingress',
      object: {
        metadata: { name: 'one', namespace: 'default' },
        spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
      },
    },
  ]);
  const ingress = system.spawn('ingress', ingressActor, {
    nodeName: 'a',
    view,
    store: createMemoryStore(),
    mesh: {
      member: () => undefined,
      memberNamed: () => undefined,
      onMember: () => () => undefined,
    },
    proxy,
    listenerOf: () => undefined,
    report: (standing) => {
      scene.told.push(standing?.isReady);
      scene.message = standing?.message ?? '';
    },
  });
  scene.changed = () => ingress.tell({ type: 'changed' });
  const startsWithin = async (ms: number): Promise<number> => {
    const before = scene.starts;
    await simulation.run({ untilMs: simulation.nowMs() + ms });
    return scene.starts - before;
  };
  return { scene, startsWithin, ingress };
}

describe('a proxy that has exited', () => {
  it('is started again at once, and only after a pause if it ends again soon', async () => {
    const { scene, startsWithin } = startScene();
    assert.equal(await startsWithin(1_000), 1);
    scene.end();
    assert.equal(await startsWithin(1_000), 1);
    scene.end();
    assert.equal(await startsWithin(1_000), 0);
    assert.equal(await startsWithin(10_000), 1);
  });
});

describe('the proxy of a machine that has booted', () => {
  it('stays closed for up to 5 s while it has no path to a ready pod', async () => {
    const metadata = { name: 'web', namespace: 'default' };
    const labels = { 'kubernetes.io/service-name': 'web' };
    const endpoints = [
      { addresses: ['10.244.1.2'], nodeName: 'b', targetRef: { kind: 'Pod', uid: 'far' } },
    ];
    const { startsWithin } = startScene([
      { kind: 'Service', object: { metadata, spec: { ports: [{ port: 80 }] } } },
      {
        kind: 'EndpointSlice',
        object: { metadata: { ...metadata, labels }, addressType: 'IPv4', endpoints },
      },
    ]);
    assert.deepEqual([await startsWithin(4_900), await startsWithin(200)], [0, 1]);
  });
});

describe('a proxy whose new program is broken', () => {
  it('keeps its machine in use, says why, and is tried again until the program works', async () => {
    const { scene, startsWithin } = startScene();
    scene.problem = 'haproxy does not run';
    for (const outcome of [failed(new SkeinError('invalid', 'no')), ok(undefined)]) {
      scene.next = outcome;
      await startsWithin(10_500);
      assert.match(scene.message, /old program: haproxy does not run/);
    }
    scene.problem = undefined;
    await startsWithin(10_500);
    assert.deepEqual(
      [scene.told, scene.message],
      [[true, true, true], 'this machine serves Ingresses'],
    );
  });
});

describe('a proxy whose machine shuts down', () => {
  it('finishes its requests first, and is not started again', async () => {
    const { scene, startsWithin, ingress } = startScene();
    await startsWithin(1_000);
    let drained: readonly number[] = [];
    ingress.tell({ type: 'close', done: () => (drained = [...scene.drains]) });
    scene.changed();
    assert.equal(await startsWithin(120_000), 0);
    assert.deepEqual(drained, [10_000]);
  });
});

describe('a proxy that rejects a new configuration', () => {
  it('is given the rest at once, and its Node names the object that is left out', async () => {
    const { scene, startsWithin } = startScene();
    scene.rejects = true;
    assert.equal(await startsWithin(1_000), 2);
    scene.changed();
    assert.equal(await startsWithin(1_000), 1);
    assert.deepEqual(scene.told, [true]);
    assert.match(scene.message, / Ingress\/default\/one:settings$/);
  });

  it('keeps its old configuration, is retried soon, and its machine stays in use', async () => {
    const { scene, startsWithin } = startScene();
    await startsWithin(1_000);
    scene.next = failed(new SkeinError('unavailable', 'not now'));
    scene.changed();
    assert.equal(await startsWithin(1_500), 2);
    scene.next = ok(undefined);
    await startsWithin(2_000);
    assert.deepEqual(scene.told, [true]);
    scene.next = failed(new SkeinError('unavailable', 'never'));
    scene.changed();
    await startsWithin(10_000);
    assert.deepEqual(scene.told, [true, false]);
  });

  it('serves as before while all proxies reject the same configuration, unless it exits', async () => {
    const { scene, startsWithin } = startScene();
    await startsWithin(1_000);
    scene.next = failed(new SkeinError('invalid', 'no such word'));
    scene.changed();
    assert.equal(await startsWithin(25_000), 3);
    assert.deepEqual(scene.told, [true, true]);
    scene.end();
    await startsWithin(1_000);
    assert.deepEqual(scene.told, [true, true, false]);
  });
});
