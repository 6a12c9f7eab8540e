// Large and awkward objects of every built-in kind cost bounded work, and another namespace is still served.

import { deepEqual, ok } from 'node:assert/strict';
import { builtInKinds } from '../../actors/kinds/served-kinds.ts';
import type { ServedKind } from '../../actors/kinds/served-kinds.ts';
import { call } from './api-client.ts';
import type { ApiAnswer, ApiCall } from './api-client.ts';
import { awkwardObjects } from './awkward-objects.ts';
import { watchLines } from './checkers.ts';
import { raiseScene } from './scene.ts';
import type { Scene } from './scene.ts';
import { createDeployment } from './steady-workloads.ts';

/** Objects of each kind. More, by hand: SKEIN_SEEDS=100 */
const COUNT = Number(process.env['SKEIN_SEEDS'] ?? 2);
const LIST_SIZE = 500;
/** How long an object stays, in virtual time, and what it may cost meanwhile. */
const STAY_MS = 1_500;
const WRITES_LIMIT = 3_000;
const STEPS_LIMIT = 100_000;
/** Far above what any object takes, and far below a quadratic cost. It is CPU time, so other load does not count. */
const CPU_LIMIT_MS = 10_000;

const NAMESPACES = '/api/v1/namespaces';

function pathOf(
  { group, version, plural, namespaced }: ServedKind['names'],
  namespace: string,
): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  return `${root}${namespaced ? `/namespaces/${namespace}` : ''}/${plural}`;
}

describe('a namespace with large and awkward objects', () => {
  let scene: Scene;
  const wrongs: string[] = [];
  let replicas = 0;

  before(async () => {
    scene = await raiseScene(35, 1, (cluster) =>
      watchLines(cluster, (text) => void wrongs.push(text)),
    );
    await scene.ask(createDeployment('shop', replicas));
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

  const served = builtInKinds.all;
  for (const [index, { names }] of served.entries()) {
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
      const path = pathOf(names, namespace);
      for (const { object, changes } of awkwardObjects(names, namespace, {
        count: COUNT,
        listSize: LIST_SIZE,
      })) {
        const isStored = await assertBounded(path, object, `${names.kind} ${changes}`);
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
