// Faults that nobody has chosen: random changes of working applications, on real containers, judged by their visitors.
//
// SKEIN_SEEDS=FIRST:COUNT chooses the seeds, by default 1:48. Each batch of them has a cluster of its own.

import assert from 'node:assert/strict';
import { createSeededRandom, mapConcurrently } from '../../runtime/index.ts';
import { setTimeout as delay } from 'node:timers/promises';
import { inspect } from 'node:util';
import { MACHINES } from '../torture/containers/shop.ts';
import { openFaultCluster } from './faults/fault-cluster.ts';
import {
  causeIncident,
  changeHarmlessly,
  namespaceOf,
  startApplication,
  visit,
  type Incident,
  type Scene,
} from './generated-faults/incident.ts';
import { startVisitors } from './generated-faults/visitors.ts';
import { startSite } from './site.ts';
import { currentArchive } from '../e2e/released-build.ts';
import { useSite } from './site-fixture.ts';

const [FIRST = 1, COUNT = 48] = process.env['SKEIN_SEEDS']?.split(':').map(Number) ?? [];
/** Sixteen applications can saturate two cores. Requests then pile up, and harmless changes count as faults. */
const BATCH = 10;
const ALONE_TIMEOUT_MS = 60 * 60_000;
const CONCURRENT_STARTS = 4;
/** Rollouts of all applications at once would slow the others down. */
const STAGGER_MS = 6_000;
const HARMLESS_SEEDS = [0, 1, 2, 3].map((index) => 1_000_000 + FIRST + index);
/** Beyond the longest delay of an alert about requests. */
const HARMLESS_MS = 6 * 60_000;

function print(incident: Incident): void {
  const { seed, trigger, visitors, output, isCalledHealthy, isNamed, wrongRemedy } = incident;
  const faults = [
    isCalledHealthy && 'HEALTHY',
    !isNamed && 'UNNAMED',
    wrongRemedy && 'WRONG REMEDY',
  ].filter(Boolean);
  const lines = [
    `seed ${seed}: ${faults.join(', ') || 'named'}: ${trigger}; visits: ${visitors}`,
    ...output
      .trimEnd()
      .split('\n')
      .map((line) => `| ${line}`),
  ];
  process.stdout.write(lines.map((line) => `      ${line}\n`).join(''));
}

/** Deployments, Jobs and then a busy time. */
async function liveHarmlessly(scene: Scene, seed: number): Promise<void> {
  let application = await startApplication(scene, seed);
  await visit(scene, application);
  const [random, endMs] = [createSeededRandom(`harmless ${seed}`), Date.now() + HARMLESS_MS];
  for (let serial = 1; Date.now() < endMs; serial++) {
    application = await changeHarmlessly(scene, application, random, serial);
    await (serial === 2 ? visit(scene, application, 4) : delay(40_000));
    const namespace = namespaceOf(seed);
    assert.doesNotMatch(
      await scene.cluster.run(`skein why -n ${namespace}`),
      /^(outage|degraded)/m,
    );
    assert.deepEqual(
      scene.cluster.notified().filter(({ labels }) => labels['namespace'] === namespace),
      [],
    );
  }
}

function useScene(suite: Mocha.Suite): () => Scene {
  const site = useSite(suite, MACHINES);
  let scene: Scene;
  before(async () => {
    scene = {
      site: site(),
      cluster: await openFaultCluster(site()),
      visitors: startVisitors(site()),
    };
  });
  afterEach(() => scene.visitors.stop());
  return () => scene;
}

async function settle(runs: readonly Promise<void>[]): Promise<void> {
  const results = await Promise.allSettled(runs);
  assert.deepEqual(
    results.filter(({ status }) => status === 'rejected'),
    [],
  );
}

describe('harmless changes', function () {
  const scene = useScene(this);

  it('raise no alert, and neither do Jobs and a busy time', () =>
    settle(HARMLESS_SEEDS.map((seed) => liveHarmlessly(scene(), seed))));
});

describe('generated faults', () => {
  const incidents: Incident[] = [];

  /** Resolves with the seeds that could not be judged. */
  async function judge(scene: Scene, seeds: readonly number[]): Promise<Map<number, unknown>> {
    const failures = new Map<number, unknown>();
    const started = await mapConcurrently(seeds, CONCURRENT_STARTS, (seed) =>
      startApplication(scene, seed),
    );
    await Promise.all(
      seeds.map(async (seed, index) => {
        await delay(index * STAGGER_MS);
        const incident = await causeIncident(
          scene,
          started[index]!,
          seed,
          seeds.length === 1,
        ).catch((error: unknown) => void failures.set(seed, error));
        if (incident === undefined) return;
        incidents.push(incident);
        print(incident);
      }),
    );
    return failures;
  }

  /** A fault such as 100,000 replicas would starve the other applications of its cluster. */
  const postponed: number[] = [];

  for (let first = FIRST; first < FIRST + COUNT; first += BATCH) {
    const seeds = Array.from(
      { length: Math.min(BATCH, FIRST + COUNT - first) },
      (_, index) => first + index,
    );
    describe(`of the seeds from ${first} to ${seeds.at(-1)}`, function () {
      const scene = useScene(this);

      it('are caused and judged', async () => {
        const failures = await judge(scene(), seeds);
        postponed.push(...failures.keys());
        assert.ok(failures.size < seeds.length, inspect(failures));
      });
    });
  }

  describe('of the seeds that need a cluster of their own', function () {
    this.timeout(ALONE_TIMEOUT_MS);

    it('are caused and judged', async () => {
      for (const seed of postponed) {
        const site = await startSite(MACHINES, [await currentArchive()]);
        const visitors = startVisitors(site);
        try {
          const scene = { site, visitors, cluster: await openFaultCluster(site) };
          assert.deepEqual(await judge(scene, [seed]), new Map());
        } finally {
          await visitors.stop();
          await site.close();
        }
      }
    });
  });

  describe('that broke something', () => {
    const seedsOf = (isSo: (one: Incident) => unknown): readonly number[] =>
      incidents.filter(isSo).map(({ seed }) => seed);

    it('are never called healthy', () =>
      assert.deepEqual(
        seedsOf((one) => one.isCalledHealthy),
        [],
      ));

    it('get no wrong remedy', () =>
      assert.deepEqual(
        seedsOf((one) => one.wrongRemedy),
        [],
      ));

    it('have their trigger in the first five lines, in nine cases of ten', () => {
      const named = seedsOf((one) => one.isNamed).length;
      process.stdout.write(`      ${named} of ${incidents.length} are named\n`);
      assert.ok(incidents.length >= COUNT / 2 && named >= 0.9 * incidents.length);
    });
  });
});
