// The check of a new version against generated traffic: which releases go back, and how long a good one takes.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Plan } from '../../../cli/compose/deploy/plan.ts';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import { prepareReleaseCheck, type CheckState } from '../../../cli/compose/deploy/release-check.ts';
import { chanceOf } from '../../../cli/compose/deploy/release-verdict.ts';
import { REVISION_LABEL } from '../../../cli/compose/translate/names.ts';
import { revisionOf } from '../../../cli/compose/translate/pod-template.ts';
import { idOf, objectsOfService } from '../../../cli/compose/translate/translate.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { translate } from './translation.ts';

const TICK_MS = 250;
const SEEDS = Array.from({ length: 200 }, (_, seed) => seed);

interface Scenario {
  /** The share of requests that each version fails, by the time since the new one was ready. */
  readonly old?: number;
  readonly next?: (elapsedMs: number) => number;
  readonly perSecond?: number;
  /** Only visitors' requests fail, as when the first page works. */
  readonly passesTests?: boolean;
  readonly exitsAfterMs?: number;
  /** An interrupted deployment has applied the new version, and the old pods are gone. */
  readonly isUnfinished?: boolean;
  /** Further keys of the service. */
  readonly keys?: string;
}

const podOf = (name: string, revision: string, restartCount = 0): Pod => ({
  metadata: { name, labels: { [REVISION_LABEL]: revision } },
  status: {
    conditions: [{ type: 'Ready', status: 'True' }],
    containerStatuses: [
      { name, image: '', imageID: '', ready: true, restartCount, state: { running: {} } },
    ],
  },
});

function checkerOf(
  scenario: Scenario,
): (seed: number) => Promise<CheckState & { readonly tookMs: number }> {
  const { old = 0, next = () => 0, perSecond = 20, exitsAfterMs = Infinity, keys = '' } = scenario;
  const [service] = translate(
    `services: { web: { image: a, x-skein: { host: a.org, port: 80 }, ${keys} } }`,
  ).services;
  const live = new Map(objectsOfService(service!).map((object) => [idOf(object), object]));
  const { isUnfinished = false } = scenario;
  const outcomes = new Map(isUnfinished ? [[idOf(service!.workload), 'unchanged' as const]] : []);
  const plan: Plan = { live, outcomes, obsolete: [], retainedClaims: [] };
  const [recorded] = translate('services: { web: { image: earlier } }').services;
  return async (seed) => {
    const random = createSeededRandom(`release ${seed}`);
    let nowMs = -1_000;
    const counters = { old: { responses: 0, failures: 0 }, new: { responses: 0, failures: 0 } };
    const fails = (pod: string): boolean => random.float() < (pod === 'old' ? old : next(nowMs));
    const get = async (
      _name: string,
      { query }: { readonly query: { probe?: string; count: number } },
    ): Promise<object> => {
      const tests = (query.probe?.split(',') ?? []).map((pod) => {
        const failed = Array.from(
          { length: query.count },
          () => scenario.passesTests !== true && fails(pod),
        );
        return {
          pod,
          counter: 'm1',
          isProbe: true,
          responses: query.count,
          failures: failed.filter(Boolean).length,
        };
      });
      const counted = Object.entries(counters).map(([pod, counts]) => ({
        pod,
        counter: 'm1',
        isProbe: false,
        ...counts,
      }));
      return { status: { counts: [...tests, ...counted] } };
    };
    const client = {
      clock: { monotonicMs: () => nowMs },
      api: { responseReports: () => ({ get }) },
    };
    const objects = {
      client,
      namespace: 'shop',
      list: async () => (isUnfinished ? [] : [podOf('old', 'earlier')]),
    } as unknown as ProjectObjects;
    const check = (await prepareReleaseCheck({ objects, plan }, service!, recorded))!;
    for (; ; nowMs += TICK_MS) {
      for (let sent = 0; sent < (perSecond * TICK_MS) / 1_000; sent++) {
        const isNewsTurn = nowMs > 0 && counters.old.responses % 2 === counters.new.responses % 2;
        const pod = isUnfinished || isNewsTurn ? 'new' : 'old';
        counters[pod].responses++;
        counters[pod].failures += Number(fails(pod));
      }
      const pods =
        nowMs < 0
          ? []
          : [podOf('new', revisionOf(service!.workload), Number(nowMs >= exitsAfterMs))];
      const state = await check.advance(pods, true);
      if (state.type !== 'checking') return { ...state, tookMs: nowMs };
      await new Promise(setImmediate);
    }
  };
}

async function outcomesOf(
  scenario: Scenario,
): Promise<{ readonly failed: number; readonly slowestMs: number }> {
  const states = await Promise.all(SEEDS.map(checkerOf(scenario)));
  return {
    failed: states.filter(({ type }) => type === 'failed').length,
    slowestMs: Math.max(...states.map(({ tookMs }) => tookMs)),
  };
}

describe('the check of a release, for 200 seeds', () => {
  it('fails at once a version that fails every request', async () => {
    const { failed, slowestMs } = await outcomesOf({ next: () => 1 });
    assert.ok(failed === 200 && slowestMs <= 1_000, `${failed} within ${slowestMs} ms`);
    assert.equal((await outcomesOf({ next: () => 1, perSecond: 0 })).failed, 200);
    assert.equal(
      (await outcomesOf({ next: () => 1, perSecond: 4, passesTests: true })).failed,
      200,
    );
  });

  for (const [title, scenario, least] of [
    ['at 20 requests a second', {}, 199],
    ['at 400 requests a second', { perSecond: 400 }, 200],
    ['of an idle site', { perSecond: 0 }, 190],
    ['if only visitors see it', { passesTests: true }, 185],
  ] as const) {
    it(`fails a version that fails a fifth ${title}`, async () => {
      const { failed } = await outcomesOf({ next: () => 0.2, ...scenario });
      assert.ok(failed >= least, `${failed}`);
    });
  }

  it('passes a good version within 1.5 s, also on an idle site', async () => {
    assert.deepEqual(await outcomesOf({}), { failed: 0, slowestMs: 1_500 });
    assert.deepEqual(await outcomesOf({ perSecond: 0 }), { failed: 0, slowestMs: TICK_MS });
  });

  for (const share of [0.01, 0.2, 0.5, 1]) {
    it(`passes a version that fails ${share * 100} % as the old one does`, async () => {
      for (const perSecond of [0, 20, 400])
        assert.equal(
          (await outcomesOf({ old: share, next: () => share, perSecond })).failed,
          0,
          `${perSecond}`,
        );
    });
  }

  it('gives a version time to start, if no visitor suffers or it has a volume', async () => {
    const startsIn = (ms: number) => (elapsedMs: number) => Number(elapsedMs < ms);
    assert.equal((await outcomesOf({ next: startsIn(3_000), perSecond: 0 })).failed, 0);
    assert.equal(
      (await outcomesOf({ next: startsIn(20_000), keys: 'volumes: [/data]' })).failed,
      0,
    );
  });

  it('does not wait for `monitor` with a version that fails its requests', async () => {
    const keys = 'deploy: { update_config: { monitor: 20s } }';
    const { failed, slowestMs } = await outcomesOf({ next: () => 1, keys });
    assert.ok(failed === 200 && slowestMs <= 1_000, `${failed} within ${slowestMs} ms`);
  });

  it('judges the version that an interrupted deployment has left', async () => {
    for (const perSecond of [0, 20]) {
      const left = { isUnfinished: true, perSecond };
      assert.equal((await outcomesOf({ ...left, next: () => 1 })).failed, 200);
      assert.equal((await outcomesOf(left)).failed, 0);
    }
  });

  it('notices an exit after 10 s only with `monitor`', async () => {
    assert.equal((await outcomesOf({ exitsAfterMs: 10_000 })).failed, 0);
    const keys = 'deploy: { update_config: { monitor: 15s } }';
    assert.deepEqual(await outcomesOf({ exitsAfterMs: 10_000, keys }), {
      failed: 200,
      slowestMs: 10_000,
    });
    assert.deepEqual(await outcomesOf({ keys }), { failed: 0, slowestMs: 15_000 });
  });
});

describe("Fisher's exact test", () => {
  it('has the one-sided result of the tea experiment', () => {
    const chance = chanceOf({
      old: { responses: 4, failures: 1 },
      next: { responses: 4, failures: 3 },
    });
    assert.ok(Math.abs(chance - 17 / 70) < 1e-9, `${chance}`);
  });
});

describe('the settings of an update', () => {
  const withKeys = (keys: string): ReturnType<typeof translate> =>
    translate(`services: { my_db: { image: a }, web: { image: a, ${keys} } }`);

  it('become annotations of the Service, so that they need no new pod', () => {
    const { services } = withKeys(
      'x-skein: { hold: 1m }, depends_on: { my_db: { condition: service_started, restart: true } }',
    );
    const { annotations } = services[1]!.prerequisites.find(
      ({ kind }) => kind === 'Service',
    )!.metadata;
    assert.deepEqual(
      [annotations!['skein.dev/hold-seconds'], annotations!['skein.dev/restart-with']],
      ['60', 'my-db'],
    );
  });

  it('are refused with their value and the remedy', () => {
    assert.match(
      withKeys('x-skein: { hold: 1h }').errors.join(),
      /hold is "1h", but must be a time from 0 to 300s/,
    );
    assert.match(
      withKeys('deploy: { update_config: { failure_action: undo } }').errors.join(),
      /is "undo", but must be rollback, pause or continue/,
    );
  });
});
