// Which running pods would be better off on another node, and why. Rebalancing terminates: a move is never undone.

import assert from 'node:assert/strict';
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { podRequests } from '../../../../actors/kinds/pod/pod-requests.ts';
import { pendingPod } from '../../../../actors/zone/scheduling/demand.ts';
import { planMoves, type MovePlan } from '../../../../actors/zone/scheduling/rebalance/plan.ts';
import { schedule } from '../../../../actors/zone/scheduling/schedule.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { clusterView, nodeView, waitingPod, type NodeShape } from './cluster.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const LIMITS = { moves: 200, judgements: 1_000_000 };

/** A running pod of an owner. */
function pod(
  name: string,
  node: string,
  owner = 'web',
  cpu = '100m',
  spec: Partial<PodSpec> = {},
): Stored<'Pod'> {
  const labels = { app: owner };
  return waitingPod(name, { nodeName: node, ...spec }, { cpu }, owner, labels).pod;
}

/** All nodes have four CPUs. */
function zoneOf(running: readonly Stored<'Pod'>[], shapes: Readonly<Record<string, NodeShape>>) {
  const nodes = Object.entries(shapes).map(([name, shape]) => {
    const held = running
      .filter(({ spec }) => spec?.nodeName === name)
      .map((one) => [one.metadata.uid, podRequests(one)] as const);
    return nodeView(name, { held: Object.fromEntries(held), ...shape });
  });
  return clusterView(nodes, running);
}

const plan = (
  running: readonly Stored<'Pod'>[],
  shapes: Readonly<Record<string, NodeShape>>,
): MovePlan =>
  planMoves(
    zoneOf(running, shapes),
    running.map((one) => pendingPod(one, undefined)),
    LIMITS,
  );

const moved = (running: readonly Stored<'Pod'>[], shapes: Readonly<Record<string, NodeShape>>) =>
  plan(running, shapes).moves.map(({ from, to }) => `${from} ${to}`);

const [a, b, c] = [{}, {}, {}];
const cordoned = { spec: { unschedulable: true } };
const many = (
  count: number,
  node: string,
  owner?: string,
  cpu?: string,
): readonly Stored<'Pod'>[] =>
  Array.from({ length: count }, (_, at) =>
    pod(`${owner ?? 'web'}-${node}-${at}`, node, owner, cpu),
  );
const apart = (weight?: number): Partial<PodSpec> => {
  const term = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: { app: 'web' } },
  };
  return {
    affinity: {
      podAntiAffinity:
        weight === undefined
          ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
          : {
              preferredDuringSchedulingIgnoredDuringExecution: [{ weight, podAffinityTerm: term }],
            },
    },
  };
};

describe('scheduling/rebalance', () => {
  const CASES: readonly [string, readonly Pod[], Readonly<Record<string, NodeShape>>, string[]][] =
    [
      [
        'a node that came back gets its part',
        [...many(3, 'a'), ...many(3, 'b')],
        { a, b, c },
        ['a c', 'b c'],
      ],
      [
        'each owner counts, though its pods ask for the same as others',
        [pod('lone', 'a', 'lone'), ...many(2, 'a')],
        { a, b },
        ['a b'],
      ],
      [
        'an even spread stays',
        [...many(2, 'a'), ...many(2, 'b'), ...many(1, 'c')],
        { a, b, c },
        [],
      ],
      ['one pod more is no reason', [...many(2, 'a'), ...many(1, 'b')], { a, b }, []],
      ['nobody leaves a cordoned node', many(3, 'a'), { a: cordoned, b }, []],
      ['nobody goes to a cordoned node', many(3, 'a'), { a, b: cordoned }, []],
      ['nobody goes to a node that is not ready', many(3, 'a'), { a, b: { ready: false } }, []],
      [
        'a node that is much fuller gives some away',
        ['u', 'v', 'w', 'x'].map((owner) => pod(owner, 'a', owner, '900m')),
        { a, b },
        ['a b'],
      ],
      [
        'a node that is a little fuller does not',
        [pod('u', 'a', 'u', '900m'), pod('v', 'a', 'v', '900m'), pod('w', 'b', 'w', '900m')],
        { a, b },
        [],
      ],
      [
        'pods that would rather be apart part when they can',
        [pod('x', 'a', 'web', '100m', apart(1)), pod('y', 'a', 'web', '100m', apart(1))],
        { a, b },
        ['a b'],
      ],
      [
        'pods that must be apart part',
        [pod('x', 'a', 'web', '100m', apart()), pod('y', 'a', 'web', '100m', apart())],
        { a, b },
        ['a b'],
      ],
    ];
  for (const [says, running, shapes, expected] of CASES) {
    it(`decides that ${says}`, () =>
      assert.deepEqual(moved(running.map(asStored), shapes), expected));
  }

  it('says why', () => {
    const whyOf = (running: readonly Stored<'Pod'>[]): string | undefined =>
      plan(running, { a, b }).moves[0]?.why;
    assert.equal(whyOf(many(4, 'a')), 'a runs more pods of the same owner than b');
    const full = ['u', 'v', 'w', 'x'].map((owner) => pod(owner, 'a', owner, '900m'));
    assert.match(
      whyOf(full) ?? '',
      /^a is much fuller than b: .*68 % of its CPU.* 0 % on the other node$/,
    );
  });

  for (const seed of [1, 2, 3, 4, 5, 6]) {
    it(`converges, with every pod where the scheduler would put it (${seed})`, () => {
      const random = createSeededRandom(seed);
      const names = Array.from({ length: 3 + random.integer(5) }, (_, at) => `node-${at}`);
      const shapes = Object.fromEntries(
        names.map((name): [string, NodeShape] => [
          name,
          {
            cpu: String(4 + 4 * random.integer(2)),
            labels: { 'topology.kubernetes.io/zone': `zone-${random.integer(3)}` },
          },
        ]),
      );
      // All are on the first two nodes, as after a loss of the others.
      const running = Array.from({ length: 24 }, (_, at) => {
        const owner = `owner-${random.integer(6)}`;
        const cpu = `${50 + 50 * random.integer(5)}m`;
        return pod(
          `pod-${at}`,
          names[at % 2]!,
          owner,
          cpu,
          random.integer(3) === 0 ? apart(5) : {},
        );
      });
      const { moves, isWhole } = plan(running, shapes);
      assert.ok(isWhole, `${moves.length} moves and no end`);
      assert.ok(moves.length > 0);
      // Nobody moves twice without another's move in between that explains it.
      assert.ok(moves.length <= 2 * running.length, `${moves.length} moves`);
      const places = new Map(moves.map((move) => [move.pod.metadata.name, move.to]));
      const after = running.map((one) => ({
        ...one,
        spec: { ...one.spec!, nodeName: places.get(one.metadata.name) ?? one.spec!.nodeName! },
      }));
      assert.deepEqual(moved(after, shapes), []);
    });
  }

  it('names the node that the scheduler then takes', () => {
    const running = [...many(4, 'a'), ...many(3, 'b')];
    const [move] = plan(running, { a, b, c }).moves;
    const name = move!.pod.metadata.name;
    // The old pod ends, and still has its room.
    const ending = running.map((one) =>
      one.metadata.name === name
        ? { ...one, metadata: { ...one.metadata, deletionTimestamp: '2026-01-01T00:00:30Z' } }
        : one,
    );
    const successor = waitingPod('new', {}, { cpu: '100m' }, 'web', { app: 'web' });
    const [decision] = schedule(zoneOf(ending, { a, b, c }), [successor], createSeededRandom(1));
    assert.equal(decision?.type === 'placed' ? decision.node : undefined, move!.to);
  });
});
