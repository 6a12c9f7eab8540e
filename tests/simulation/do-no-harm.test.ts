// The short form of silent-nodes and writer-leases: pauses and restarts stop no container, and a power loss is repaired.

import { deepEqual, equal } from 'node:assert/strict';
import { raiseScene, type Scene } from './scene.ts';
import { createWriters, writerManifest } from './single-writers.ts';
import { createDeployment, createLocalWriter } from './steady-workloads.ts';

const WEB_PODS = 6;
const ALL_PODS = WEB_PODS + 1 + writerManifest.spec.replicas;

async function withWorkloads(seed: number): Promise<Scene> {
  const scene = await raiseScene(seed);
  for (const creation of [createDeployment('web', WEB_PODS), createLocalWriter, createWriters]) {
    await scene.ask(creation);
  }
  await scene.until('all are ready', () => scene.readyPods().length === ALL_PODS, 20_000);
  return scene;
}

describe('healthy pods', () => {
  it('keep running while each peer pauses, crashes and restarts in turn', async () => {
    const { cluster, members, pass, until, isWhole, readyPods, stopped } = await withWorkloads(1);
    for (const member of members) {
      cluster.freeze(member);
      await pass(3_000);
      cluster.resume(member);
      await pass(2_000);
      cluster.crash(member);
      await pass(3_000);
      cluster.start(member);
      await until('it is back', isWhole, 5_000);
      await pass(2_000);
    }
    await until('all are ready', () => readyPods().length === ALL_PODS, 10_000);
    deepEqual(stopped, []);
  });

  it('get replacements within 3 s of a power loss, and are not deleted yet', async () => {
    const { cluster, until, podsOn, readyPods, withRole } = await withWorkloads(2);
    const victim = withRole('leader');
    const before = podsOn(victim).length;
    cluster.crash(victim, 'power');
    const webElsewhere = (): number =>
      readyPods().filter(
        ({ metadata, spec }) =>
          metadata?.labels?.['app'] === 'web' && spec?.nodeName !== victim.name,
      ).length;
    await until('replaced', () => webElsewhere() === WEB_PODS, 3_000);
    equal(podsOn(victim).length, before);
  });
});
