// Preemption victims: none without need, and otherwise as few and as low in priority as possible.

import assert from 'node:assert/strict';
import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import { podRequests } from '../../../../actors/kinds/pod/pod-requests.ts';
import type { PendingPod } from '../../../../actors/zone/scheduling/demand.ts';
import { schedule, type Decision } from '../../../../actors/zone/scheduling/schedule.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { clusterView, nodeView, runningPod, waitingPod } from './cluster.ts';
import { asStored } from '../../../stored-objects.ts';

const NOW = '2026-01-01T00:00:00Z';

/** A running pod with its priority, CPUs and labels. */
const pod = (name: string, node: string, priority: number, cpu = 1, labels = {}): Pod => {
  const resources = { requests: { cpu: String(cpu) } };
  const spec = { priority, containers: [{ name: 'a', image: 'x', resources }] };
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  return { ...runningPod(name, node, labels, spec), status };
};
const ending = (one: Pod, deletionTimestamp = NOW): Pod => ({
  ...one,
  metadata: { ...one.metadata, deletionTimestamp },
});
const waiting = (
  name: string,
  priority: number,
  cpu = 1,
  spec: Partial<PodSpec> = {},
): PendingPod => waitingPod(name, { priority, ...spec }, { cpu: String(cpu) }, name);
const nominated = (pending: PendingPod, nominatedNodeName: string): PendingPod => ({
  ...pending,
  pod: { ...pending.pod, status: { ...pending.pod.status, nominatedNodeName } },
});

/** All nodes have four CPUs. */
function decide(
  running: readonly Pod[],
  pods: readonly PendingPod[],
  more: { budgets?: readonly PodDisruptionBudget[]; nominated?: readonly PendingPod[] } = {},
): readonly Decision[] {
  const names = [...new Set(running.map(({ spec }) => spec!.nodeName!))].sort();
  const nodes = names.map((name) => {
    const held = running
      .filter(({ spec }) => spec?.nodeName === name)
      .map((one) => [one.metadata!.uid!, podRequests(one)] as const);
    return nodeView(name, { held: Object.fromEntries(held) });
  });
  const view = clusterView(nodes, running.map(asStored), {}, more);
  return schedule(view, pods, createSeededRandom(5));
}

/** `a: x y` for the victims x and y on node a, or the node that it is placed on. */
const outcomeOf = (decision: Decision): string => {
  if (decision.type === 'placed') return decision.node;
  const { rescue } = decision;
  if (rescue === undefined) return 'waits';
  const names = rescue.victims.map(({ metadata }) => metadata.name).sort();
  return `${rescue.nodeState.node.traits.name}: ${names.join(' ')}`;
};

const budget = (app: string, disruptionsAllowed: number): PodDisruptionBudget => ({
  metadata: { name: app, namespace: 'default', uid: app },
  spec: { selector: { matchLabels: { app } } },
  status: { disruptionsAllowed, currentHealthy: 1, desiredHealthy: 0, expectedPods: 1 },
});
const web = { app: 'web' };

describe('scheduling/preemption', () => {
  const CASES: readonly [string, readonly Pod[], PendingPod, string, PodDisruptionBudget[]?][] = [
    ['a less important pod gives way', [pod('x', 'a', 0, 4)], waiting('p', 1), 'a: x'],
    ['an equal one does not', [pod('x', 'a', 1, 4)], waiting('p', 1), 'waits'],
    [
      'a pod with preemptionPolicy Never waits',
      [pod('x', 'a', 0, 4)],
      waiting('p', 1, 1, { preemptionPolicy: 'Never' }),
      'waits',
    ],
    [
      'nobody ends where it would not be enough',
      [pod('x', 'a', 0, 1), pod('y', 'a', 9, 3)],
      waiting('p', 1, 2),
      'waits',
    ],
    [
      'nobody ends on a node that the pod does not want',
      [pod('x', 'a', 0, 4)],
      waiting('p', 1, 1, { nodeSelector: { disk: 'ssd' } }),
      'waits',
    ],
    [
      'only as many end as must',
      [pod('x', 'a', 0), pod('y', 'a', 0), pod('z', 'a', 0, 2)],
      waiting('p', 1, 2),
      'a: z',
    ],
    [
      'the less important of two ends',
      [pod('x', 'a', 1, 2), pod('y', 'a', 0, 2)],
      waiting('p', 2, 2),
      'a: y',
    ],
    [
      'the node with the least important victims is chosen',
      [pod('x', 'a', 5, 4), pod('y', 'b', 3, 2), pod('z', 'b', 3, 2)],
      waiting('p', 9, 4),
      'b: y z',
    ],
    [
      'then the one with the fewest',
      [pod('v', 'a', 0, 2), pod('w', 'a', 0, 2), pod('x', 'b', 0, 4)],
      waiting('p', 9, 4),
      'b: x',
    ],
    [
      'a budget protects its pods where another node will do',
      [pod('x', 'a', 0, 4, web), pod('y', 'b', 5, 4)],
      waiting('p', 9, 4),
      'b: y',
      [budget('web', 0)],
    ],
    [
      'a budget that allows it does not',
      [pod('x', 'a', 0, 4, web), pod('y', 'b', 5, 4)],
      waiting('p', 9, 4),
      'a: x',
      [budget('web', 1)],
    ],
    [
      'a budget is broken where nothing else helps',
      [pod('x', 'a', 0, 4, web)],
      waiting('p', 9, 4),
      'a: x',
      [budget('web', 0)],
    ],
    [
      'pods that end already are waited for',
      [ending(pod('x', 'a', 0, 4)), pod('y', 'b', 0, 4)],
      waiting('p', 9, 4),
      'a: ',
    ],
    [
      'but not for hours',
      [ending(pod('x', 'a', 0, 4), '2026-01-01T05:00:00Z'), pod('y', 'b', 0, 4)],
      waiting('p', 9, 4),
      'b: y',
    ],
  ];
  for (const [says, running, pending, expected, budgets = []] of CASES) {
    it(`decides that ${says}`, () => {
      assert.equal(outcomeOf(decide(running, [pending], { budgets })[0]!), expected);
    });
  }

  const HOURS_LATER = '2026-01-01T05:00:00Z';
  const MINUTES_AGO = '2025-12-31T23:55:00Z';
  const KEPT: readonly [string, readonly Pod[], string][] = [
    [
      'keeps its node however long those there take to end',
      [ending(pod('x', 'a', 0, 4), HOURS_LATER), pod('y', 'b', 0, 4)],
      'a: ',
    ],
    [
      'keeps its node when nobody less important is left',
      [ending(pod('x', 'a', 0, 4)), pod('y', 'b', 9, 4)],
      'a: ',
    ],
    [
      'gives its node up when those there are stuck',
      [ending(pod('x', 'a', 0, 4), MINUTES_AGO), pod('y', 'b', 0, 4)],
      'b: y',
    ],
    [
      'gives its node up when a more important one took the place',
      [pod('x', 'a', 9, 4), pod('y', 'b', 0, 4)],
      'b: y',
    ],
  ];
  for (const [says, running, expected] of KEPT) {
    it(`decides that a pod for which others are preempted ${says}`, () => {
      const chosen = nominated(waiting('p', 5, 4), 'a');
      const [decision] = decide(running, [chosen], { nominated: [chosen] });
      assert.equal(outcomeOf(decision!), expected);
    });
  }

  it('lets a pod keep its node when others like it find none', () => {
    const running = [ending(pod('x', 'a', 0, 4), HOURS_LATER), pod('y', 'b', 5, 4)];
    const alike = (name: string): PendingPod =>
      waitingPod(name, { priority: 5 }, { cpu: '4' }, 'set');
    const chosen = nominated(alike('chosen'), 'a');
    const outcomes = decide(running, [alike('other'), chosen], { nominated: [chosen] });
    assert.deepEqual(outcomes.map(outcomeOf), ['waits', 'a: ']);
  });

  it('counts the pods that ended since a budget was counted, and those of this batch', () => {
    const others = [pod('w', 'c', 0, 4, web), pod('z', 'd', 5, 4)];
    const budgets = [
      { ...budget('web', 1), status: { ...budget('web', 1).status!, desiredHealthy: 1 } },
    ];
    const gone = ending(pod('x', 'a', 0, 1, web), HOURS_LATER);
    const since = decide([gone, ...others], [waiting('p', 9, 4)], { budgets });
    assert.deepEqual(since.map(outcomeOf), ['d: z']);
    const running = [pod('x', 'a', 0, 4, web), ...others];
    const both = decide(running, [waiting('p', 9, 4), waiting('q', 9, 4)], { budgets });
    assert.match(outcomeOf(both[0]!), /^(a: x|c: w)$/);
    assert.equal(outcomeOf(both[1]!), 'd: z');
  });

  it("preempts a pod that violates the new pod's anti-affinity, and no other", () => {
    const requiredDuringSchedulingIgnoredDuringExecution = [
      { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: web } },
    ];
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution } };
    const running = [pod('x', 'a', 0, 1), pod('y', 'a', 0, 1, web)];
    assert.equal(outcomeOf(decide(running, [waiting('p', 1, 1, { affinity })])[0]!), 'a: y');
  });

  it('does not preempt a second pod when the first frees enough', () => {
    const running = [pod('x', 'a', 0, 4), pod('y', 'b', 0, 4)];
    const pods = ['p', 'q', 'r'].map((name) => waiting(name, 1, 1));
    const outcomes = decide(running, pods).map(outcomeOf);
    const [node, victim] = outcomes[0]!.split(': ');
    assert.ok(victim === 'x' || victim === 'y');
    assert.deepEqual(outcomes.slice(1), [`${node}: `, `${node}: `]);
  });

  it('reserves freed capacity for the preemptor, except against pods of higher priority', () => {
    const running = [pod('x', 'a', 0, 2)];
    const chosen = nominated(waiting('chosen', 5, 2), 'a');
    const lesser = decide(running, [waiting('lesser', 1, 1)], { nominated: [chosen] });
    assert.notEqual(outcomeOf(lesser[0]!), 'a');
    const greater = decide(running, [waiting('greater', 6, 1)], { nominated: [chosen] });
    assert.equal(outcomeOf(greater[0]!), 'a');
    const itself = decide(running, [waiting('lesser', 1, 1), chosen], { nominated: [chosen] });
    assert.equal(outcomeOf(itself[1]!), 'a');
  });
});
