// Large and awkward objects of every served kind cost bounded work, and another namespace is still served.

import { deepEqual, ok } from 'node:assert/strict';
import { builtInKinds } from '../../actors/kinds/served-kinds.ts';
import { collectionPath } from '../actors/api/good-objects.ts';
import { DEFINITIONS } from '../actors/api/definition-fixture.ts';
import { GEESE } from '../actors/kinds/custom/sample-definitions.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { awkwardObjects, richObject } from './awkward-objects.ts';
import { watchLines } from './checkers.ts';
import { DEFINED_KINDS, SHARED_GATEWAY } from './defined-kinds.ts';
import { raiseScene, type Scene } from './scene.ts';
import { createDeployment } from './steady-workloads.ts';

/** Objects of each kind. More, by hand: SKEIN_SEEDS=100 */
const COUNT = Number(process.env['SKEIN_SEEDS'] ?? 2);
const LIST_SIZE = 500;
/** Most lists of the Gateway API may have 16 items. */
const DEFINED_LIST_SIZE = 15;
/** How long an object stays, in virtual time, and what it may cost meanwhile. */
const STAY_MS = 1_500;
const WRITES_LIMIT = 3_000;
const STEPS_LIMIT = 100_000;
/** Far above what any object takes, and far below a quadratic cost. It is CPU time, so other load does not count. */
const CPU_LIMIT_MS = 10_000;

const NAMESPACES = '/api/v1/namespaces';

describe('a namespace with large and awkward objects', () => {
  let scene: Scene;
  const wrongs: string[] = [];
  let replicas = 0;

  before(async () => {
    scene = await raiseScene(35, 1, (cluster) =>
      watchLines(cluster, (text) => void wrongs.push(text)),
    );
    await scene.ask(createDeployment('shop', replicas));
    await scene.ask({ method: 'POST', path: DEFINITIONS, body: GEESE });
    // A duty installs the bundled definitions soon after the zone has started.
    const count = builtInKinds.all.length + DEFINED_KINDS.length;
    await scene.until(
      'all kinds are served',
      () => scene.view().kinds().all.length >= count,
      5_000,
    );
  });

  async function send(asked: ApiCall): Promise<ApiAnswer> {
    let answer: ApiAnswer | undefined;
    void call(scene.cluster, scene.cluster.up()[0]!, asked).then((given) => (answer = given));
    await scene.until(`an answer to ${asked.path}`, () => answer !== undefined, 20_000);
    return answer!;
  }

  async function assertOtherIsServed(): Promise<void> {
    replicas = 1 - replicas;
    const path = '/apis/apps/v1/namespaces/default/deployments/shop';
    await scene.ask({ method: 'PATCH', path, body: { spec: { replicas } } });
    const ready = (): number =>
      scene.readyPods().filter(({ metadata }) => metadata?.namespace === 'default').length;
    await scene.until('the other namespace is served', () => ready() === replicas, 10_000);
  }

  /** Returns whether the object was valid. */
  async function assertBounded(path: string, object: object, what: string): Promise<boolean> {
    const { simulation } = scene.cluster;
    const [steps, revision, cpu] = [
      simulation.steps(),
      scene.view().revision(),
      process.cpuUsage(),
    ];
    const { status, body } = await send({ method: 'POST', path, body: object });
    ok(status > 0 && status < 500, `${what}: ${status} ${body?.message}`);
    if (status < 300) await simulation.run({ untilMs: simulation.nowMs() + STAY_MS });
    const work = {
      writes: scene.view().revision() - revision,
      steps: simulation.steps() - steps,
      cpuMs: process.cpuUsage(cpu).user / 1_000,
    };
    const isBounded =
      work.writes < WRITES_LIMIT && work.steps < STEPS_LIMIT && work.cpuMs < CPU_LIMIT_MS;
    ok(isBounded, `${what}: ${JSON.stringify(work)}`);
    return status < 300;
  }

  const served = [
    ...builtInKinds.all.map(({ names }) => ({ names, object: undefined })),
    ...DEFINED_KINDS,
  ];

  it('is tried with every kind of the zone', () => {
    const named = (kinds: readonly Pick<(typeof served)[number], 'names'>[]): Set<string> =>
      new Set(kinds.map(({ names }) => `${names.plural}.${names.group}`));
    deepEqual(named(served), named(scene.view().kinds().all));
  });

  for (const [index, kind] of served.entries()) {
    const { names } = kind;
    it(`does not disturb others with ${names.plural} of ${names.group}/${names.version}`, async () => {
      const namespace = `noisy-${index}`;
      await scene.ask({
        method: 'POST',
        path: NAMESPACES,
        body: { metadata: { name: namespace } },
      });
      // The number of pods is the business of quotas.
      const quota = { metadata: { name: 'pods' }, spec: { hard: { pods: '1' } } };
      await scene.ask({
        method: 'POST',
        path: `${NAMESPACES}/${namespace}/resourcequotas`,
        body: quota,
      });
      const path = collectionPath(names, namespace);
      if (names.plural.endsWith('routes')) {
        const body = { ...SHARED_GATEWAY.object, metadata: { name: 'shared' } };
        await scene.ask({
          method: 'POST',
          path: collectionPath(SHARED_GATEWAY.names, namespace),
          body,
        });
      }
      const variants =
        kind.object === undefined
          ? awkwardObjects(richObject(kind.names, namespace), { count: COUNT, listSize: LIST_SIZE })
          : awkwardObjects(
              { ...kind.object, metadata: { name: 'web' } },
              { count: COUNT, listSize: DEFINED_LIST_SIZE },
            );
      for (const { object, changes } of await variants) {
        const isStored = await assertBounded(path, object, `${names.plural} ${changes}`);
        if (kind.object !== undefined)
          ok(isStored || changes !== '', 'the plain object is refused');
        if (!isStored) continue;
        await assertOtherIsServed();
        await send({
          method: 'DELETE',
          path: `${path}/${object.metadata.name}?propagationPolicy=Background`,
        });
        const { simulation } = scene.cluster;
        await simulation.run({
          until: () => scene.view().list('Pod', namespace).length === 0,
          limitMs: 5_000,
        });
        deepEqual(wrongs.splice(0), [], changes);
      }
      await send({ method: 'DELETE', path: `${NAMESPACES}/${namespace}` });
      deepEqual(scene.cluster.failures, []);
    });
  }
});
