// Where work takes virtual time, no peer stalls itself while it loads a large state or takes over duties.

import assert from 'node:assert/strict';
import { createObjectView } from '../../actors/objects/store/object-view.ts';
import { raiseStage, type Stage } from './stage.ts';
import { createDeployment } from './steady-workloads.ts';
import { createCostlyWorld } from './work-cost.ts';

const PAUSE_LIMIT_MS = 100;
/** Parsing all of these pods takes longer than the limit. No node matches them, so they stay pending. */
const [APPS, PODS_PER_APP] = [60, 10];
const BULKY = {
  nodeSelector: { none: 'none' },
  hostAliases: [
    {
      ip: '10.0.0.1',
      hostnames: Array.from({ length: 400 }, (_, index) => `${'h'.repeat(50)}-${index}`),
    },
  ],
};

describe('a zone in which work takes time', () => {
  const world = createCostlyWorld(1);
  let stage: Stage;

  before(async () => {
    stage = await raiseStage({ seed: 1, world });
    for (let app = 0; app < APPS; app++) {
      const { path, body } = createDeployment(`app-${app}`, PODS_PER_APP, BULKY);
      await stage.create(path, body);
    }
    const { view } = stage.cluster.up()[0]!.life.peer.objects;
    await stage.until('all pods', () => view.count('Pod') === APPS * PODS_PER_APP, 60_000);
  });

  it('has no long turn while its leader restarts and the duties move', async () => {
    const { cluster, until, pass } = stage;
    const leader = cluster.up().find(({ life }) => life.peer.store.status().role === 'leader')!;
    world.takeLongestTurnMs();
    cluster.crash(leader);
    await pass(15_000);
    cluster.start(leader);
    await until('all are up', stage.isWhole, 30_000);
    await pass(5_000);
    const longestMs = world.takeLongestTurnMs();
    assert.ok(longestMs < PAUSE_LIMIT_MS, `a turn took ${longestMs} ms`);
    assert.deepEqual(cluster.failures, []);
  });

  it('has a long turn with the planted bug of a view that is loaded at once', async () => {
    const { host, peer } = stage.cluster.up()[0]!.life;
    host.schedule(0, () => createObjectView(peer.store).close());
    await stage.pass(1_000);
    assert.ok(world.takeLongestTurnMs() > PAUSE_LIMIT_MS);
  });
});
