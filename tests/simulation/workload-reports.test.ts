// Faults of workloads that Kubernetes' users report, each with its issue's number, in a simulated cluster.

import assert from 'node:assert/strict';
import { isPodLive } from '../../actors/kinds/pod/pod-status.ts';
import { findCondition } from '../../actors/kinds/meta/conditions.ts';
import { symptomsOf } from '../../actors/zone/health/symptoms/symptoms.ts';
import type { Observations } from '../../actors/zone/health/symptoms/symptom.ts';
import { raiseScene, type Scene } from './scene.ts';
import { ALLOW_MACHINES_CALL } from '../privileged.ts';

const WITHIN_MS = 60_000;
const labels = { app: 'web' };

interface Shape {
  readonly spec?: object;
  readonly pod?: object;
  readonly container?: object;
}

const pathOf = (kind: string): string => `/apis/apps/v1/namespaces/default/${kind.toLowerCase()}s`;

const create = (scene: Scene, kind: string, { spec, pod, container }: Shape): Promise<void> =>
  scene.create(pathOf(kind), {
    metadata: { name: 'web' },
    spec: {
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 1,
          containers: [{ name: 'main', image: 'v1', command: ['serve'], ...container }],
          ...pod,
        },
      },
      ...spec,
    },
  });

const patch = (scene: Scene, path: string, body: unknown): Promise<void> =>
  scene.ask({ method: 'PATCH', path, body });

function update(
  scene: Scene,
  kind: 'Deployment' | 'StatefulSet' | 'DaemonSet',
  changes: object,
): Promise<void> {
  const [container] = scene.view().get(kind, 'default', 'web')!.spec!.template.spec!.containers;
  const spec = { containers: [{ ...container, ...changes }] };
  return patch(scene, `${pathOf(kind)}/web`, { spec: { template: { spec } } });
}

const untilRunning = (scene: Scene, count: number, image = 'v1'): Promise<number> =>
  scene.until(
    `${count} pods of ${image} are ready`,
    () =>
      scene.view().list('Pod').length === count &&
      scene.readyPods().filter(({ spec }) => spec!.containers[0]!.image === image).length === count,
    WITHIN_MS,
  );

const podsPerNode = (scene: Scene): readonly number[] =>
  scene.members.map((member) => scene.podsOn(member).filter(isPodLive).length);

const scale = async (scene: Scene, replicas: number): Promise<void> => {
  await patch(scene, `${pathOf('Deployment')}/web`, { spec: { replicas } });
  await untilRunning(scene, replicas);
};

describe("faults that Kubernetes' users report", () => {
  it('a StatefulSet rolls back from a broken template (67250)', async () => {
    const scene = await raiseScene(1);
    await create(scene, 'StatefulSet', { spec: { replicas: 2 } });
    await untilRunning(scene, 2);
    await update(scene, 'StatefulSet', { image: 'v2', command: ['simulate', 'missing'] });
    await scene.until('a pod is broken', () => scene.readyPods().length === 1, WITHIN_MS);
    await scene.pass(10_000);
    await update(scene, 'StatefulSet', { image: 'v1', command: ['serve'] });
    await untilRunning(scene, 2);
  });

  it('pods that their node rejects are replaced with a backoff (38806, 80348)', async () => {
    const scene = await raiseScene(2);
    const container = { resources: { requests: { cpu: '1000' } } };
    await create(scene, 'Deployment', { pod: { nodeName: scene.members[0]!.name }, container });
    await scene.pass(120_000);
    const { length } = scene.view().list('Pod');
    assert.ok(length >= 5 && length <= 9, `${length} pods in two minutes`);
    await update(scene, 'Deployment', { resources: { requests: { cpu: '1m' } } });
    await scene.until(
      'a corrected template runs at once',
      () => scene.readyPods().length === 1,
      5_000,
    );
  });

  it('scaling down keeps pods spread over nodes and topology zones (4301, 102948, 124149)', async () => {
    const scene = await raiseScene(3);
    await create(scene, 'Deployment', { spec: { replicas: 10 } });
    await untilRunning(scene, 10);
    await scale(scene, 6);
    assert.deepEqual(podsPerNode(scene), [2, 2, 2]);
    for (const [i, { name }] of scene.members.entries()) {
      const zone = { 'topology.kubernetes.io/zone': i === 0 ? 'a' : 'b' };
      await patch(scene, `/api/v1/nodes/${name}`, { metadata: { labels: zone } });
    }
    await scale(scene, 4);
    assert.deepEqual(podsPerNode(scene), [2, 1, 1]);
  });

  it('scaling down empties a cordoned node first (138719)', async () => {
    const scene = await raiseScene(4);
    await create(scene, 'Deployment', { spec: { replicas: 6 } });
    await untilRunning(scene, 6);
    await patch(scene, `/api/v1/nodes/${scene.members[1]!.name}`, {
      spec: { unschedulable: true },
    });
    await scale(scene, 4);
    assert.deepEqual(podsPerNode(scene), [2, 0, 2]);
  });

  it('a topology spread constraint still holds after each rollout (98215, 134810)', async () => {
    const scene = await raiseScene(5);
    const constraint = {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: labels },
    };
    await create(scene, 'Deployment', {
      spec: { replicas: 5 },
      pod: { topologySpreadConstraints: [constraint] },
    });
    await untilRunning(scene, 5);
    for (let version = 2; version < 6; version++) {
      await update(scene, 'Deployment', { image: `v${version}` });
      await untilRunning(scene, 5, `v${version}`);
      assert.deepEqual(
        podsPerNode(scene).toSorted((a, b) => a - b),
        [1, 2, 2],
        `after v${version}`,
      );
    }
  });

  const ports = [{ containerPort: 80, hostPort: 8080 }];
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const surge = { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } };
  for (const [kind, rule, shape] of [
    ['Deployment', 'pod anti-affinity', { spec: { replicas: 3 }, pod: { affinity } }],
    ['Deployment', 'host port', { spec: { replicas: 3 }, container: { ports } }],
    ['DaemonSet', 'host port', { spec: surge, container: { ports } }],
  ] as const) {
    it(`the diagnoser ends the update of a ${kind} that its ${rule} blocks (56539, 106417)`, async () => {
      const scene = await raiseScene(6);
      await scene.ask(ALLOW_MACHINES_CALL);
      await create(scene, kind, shape);
      await untilRunning(scene, 3);
      await update(scene, kind, { image: 'v2' });
      const isStuck = (): boolean =>
        scene
          .view()
          .list('Pod')
          .some(
            ({ status }) => findCondition(status?.conditions, 'PodScheduled')?.status === 'False',
          );
      await scene.until('a pod is unschedulable', isStuck, WITHIN_MS);
      const seen = { view: scene.view(), nowMs: 0 } as Observations;
      const [symptom] = symptomsOf({ kind, namespace: 'default', name: 'web' }, seen);
      assert.match(symptom!.why!, new RegExp(rule));
      const { path, body } = symptom!.remedies.find(
        ({ request }) => request?.label === 'Update without surge',
      )!.request!;
      await patch(scene, path, body);
      await untilRunning(scene, 3, 'v2');
    });
  }
});
