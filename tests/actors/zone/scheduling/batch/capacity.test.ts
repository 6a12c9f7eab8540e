// Capacity for Jobs in a full cluster: which pods are preempted for which, and what is reserved for Jobs that wait
// long.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { podRequests } from '../../../../../actors/kinds/pod/pod-requests.ts';
import type { ClusterView } from '../../../../../actors/zone/scheduling/cluster-view.ts';
import { pendingPod, type PendingPod } from '../../../../../actors/zone/scheduling/demand.ts';
import { schedule, scheduleTogether } from '../../../../../actors/zone/scheduling/schedule.ts';
import type { Decision } from '../../../../../actors/zone/scheduling/schedule.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { clusterView, nodeView } from '../cluster.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../../stored-objects.ts';

const GANG = { 'skein.dev/gang': 'true' };
const GIVES_WAY = { 'skein.dev/gives-way': 'true' };
const NOW = '2026-01-01T00:00:00Z';
const LONG_AGO = '2025-12-31T23:58:00Z';

interface Shape {
  readonly cpu?: number;
  readonly priority?: number;
  readonly desiredItems?: Record<string, string>;
  readonly since?: string;
  /** Where it runs. */
  readonly node?: string;
  /** Where room is kept for it. */
  readonly nominated?: string;
}

/** `NAME-NUMBER` belongs to the Job or ReplicaSet NAME. */
function pod(kind: 'Job' | 'ReplicaSet', name: string, shape: Shape = {}): Stored<'Pod'> {
  const { cpu = 1, priority = 0, desiredItems = {}, since = NOW, node, nominated } = shape;
  const owner = name.split('-')[0]!;
  const apiVersion = kind === 'Job' ? 'batch/v1' : 'apps/v1';
  const resources = { requests: { cpu: String(cpu) } };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'default',
      uid: name,
      creationTimestamp: since,
      annotations: desiredItems,
      ownerReferences: [{ apiVersion, kind, name: owner, uid: owner, controller: true }],
    },
    spec: {
      priority,
      containers: [{ name: 'a', image: 'x', resources }],
      ...(node !== undefined && { nodeName: node }),
    },
    status: {
      phase: node === undefined ? 'Pending' : 'Running',
      ...(nominated !== undefined && { nominatedNodeName: nominated }),
    },
  };
}
const job = (name: string, shape?: Shape): Stored<'Pod'> => pod('Job', name, shape);
const service = (name: string, shape?: Shape): Stored<'Pod'> => pod('ReplicaSet', name, shape);
const waiting = (one: Stored<'Pod'>): PendingPod => pendingPod(one, undefined);

/** Nodes a, b and c with four CPUs each, as far as they are named. */
function viewOf(
  running: readonly Stored<'Pod'>[],
  nominated: readonly Stored<'Pod'>[] = [],
  names = 'a',
): ClusterView {
  const nodes = names.split('').map((name) => {
    const held = running
      .filter(({ spec }) => spec?.nodeName === name)
      .map((one) => [one.metadata.uid, podRequests(one)] as const);
    return nodeView(name, { held: Object.fromEntries(held) });
  });
  return clusterView(nodes, [...running, ...nominated], {}, { nominated: nominated.map(waiting) });
}

/** The node it is placed on, `NODE!` with the pods that end there for it, or `waits`. */
const outcomeOf = (decision: Decision): string => {
  if (decision.type === 'placed') return decision.node;
  const { rescue } = decision;
  if (rescue === undefined) return 'waits';
  const names = rescue.victims.map(({ metadata }) => metadata.name).sort();
  return [`${rescue.nodeState.node.traits.name}!`, ...names].join(' ');
};
const outcomes = (
  view: ClusterView,
  pods: readonly Stored<'Pod'>[],
  decide: typeof schedule = schedule,
): readonly string[] =>
  decide(view, pods.map(waiting), createSeededRandom(3)).map((one) => outcomeOf(one));

describe('scheduling/batch', () => {
  const yielding = job('j-1', { cpu: 4, node: 'a', desiredItems: GIVES_WAY });
  const stubborn = job('j-1', { cpu: 4, node: 'a' });
  const CASES: readonly [string, readonly Pod[], Pod, string][] = [
    ['a service ends a Job of its priority that gives way', [yielding], service('s'), 'a! j-1'],
    ['a service ends no other Job of its priority', [stubborn], service('s'), 'waits'],
    ['a Job ends no Job of its priority that gives way', [yielding], job('k-1'), 'waits'],
    ['a Job ends less important ones', [stubborn], job('k-1', { priority: 1 }), 'a! j-1'],
    [
      'the annotation means nothing on a pod of a service',
      [service('t', { cpu: 4, node: 'a', desiredItems: GIVES_WAY })],
      service('s'),
      'waits',
    ],
    [
      'a Job ends that gives way before one that does not',
      [
        job('j-1', { cpu: 2, node: 'a', priority: -1 }),
        job('k-1', { cpu: 2, node: 'a', priority: -1, desiredItems: GIVES_WAY }),
      ],
      service('s'),
      'a! k-1',
    ],
  ];
  for (const [what, running, pending, expected] of CASES) {
    it(`decides that ${what}`, () => {
      assert.deepEqual(outcomes(viewOf(running.map(asStored)), [asStored(pending)]), [expected]);
    });
  }

  it('preempts a whole gang rather than a part of it, and a single pod rather than a gang', () => {
    const desiredItems = { ...GANG, ...GIVES_WAY };
    const gang = ['a', 'b'].map((node, at) => job(`g-${at}`, { cpu: 4, node, desiredItems }));
    assert.match(outcomes(viewOf(gang, [], 'ab'), [service('s')])[0]!, /^[ab]! g-0 g-1$/);
    const single = job('j-1', { cpu: 4, node: 'c', desiredItems: GIVES_WAY });
    assert.deepEqual(outcomes(viewOf([...gang, single], [], 'abc'), [service('s')]), ['c! j-1']);
  });

  it('preempts no pod for a gang that still would not fit as a whole', () => {
    const running = [
      job('j-1', { cpu: 4, node: 'a' }),
      service('s', { cpu: 4, priority: 9, node: 'b' }),
    ];
    const gang = [1, 2].map((at) => job(`g-${at}`, { cpu: 4, priority: 5, desiredItems: GANG }));
    const view = viewOf(running, [], 'ab');
    assert.deepEqual(outcomes(view, gang, scheduleTogether), ['waits', 'waits']);
    assert.deepEqual(outcomes(view, gang.slice(1), scheduleTogether), ['a! j-1']);
  });

  it('places a gang as a whole, also beside what it has taken itself', () => {
    const gang = [1, 2, 3, 4, 5].map((at) =>
      job(`g-${at}`, { desiredItems: GANG, since: LONG_AGO }),
    );
    assert.deepEqual(outcomes(viewOf([]), gang.slice(1), scheduleTogether), ['a', 'a', 'a', 'a']);
    assert.deepEqual(new Set(outcomes(viewOf([]), gang, scheduleTogether)), new Set(['waits']));
    const running = [job('j-1', { cpu: 2, node: 'a' })];
    // There is room for two, and for all of them once the other Job has ended.
    const kept = outcomes(viewOf(running), gang.slice(1), scheduleTogether);
    assert.deepEqual(kept, ['a!', 'a!', 'a!', 'a!']);
  });

  it('reserves capacity for a Job only after a while, and only where nothing but Jobs blocks it', () => {
    const running = [job('j-1', { cpu: 2, node: 'a' }), service('s', { node: 'b' })];
    const view = viewOf(running, [], 'ab');
    assert.deepEqual(outcomes(view, [job('k-1', { cpu: 4 })]), ['waits']);
    assert.deepEqual(outcomes(view, [job('k-1', { cpu: 4, since: LONG_AGO })]), ['a!']);
    const pods = [job('k-1', { cpu: 5, since: LONG_AGO }), job('l-1', { cpu: 2 })];
    assert.equal(outcomes(view, pods)[0], 'waits');
    assert.notEqual(outcomes(view, pods)[1], 'waits');
  });

  it('gives reserved capacity to a service, but not to a Job of that priority', () => {
    const running = [job('j-1', { cpu: 2, node: 'a' })];
    const kept = job('k-1', { cpu: 4, since: LONG_AGO, nominated: 'a' });
    assert.deepEqual(outcomes(viewOf(running, [kept]), [job('l-1')]), ['waits']);
    assert.deepEqual(outcomes(viewOf(running, [kept]), [service('s')]), ['a']);
    assert.deepEqual(outcomes(viewOf([], [kept]), [kept, job('l-1')]), ['a', 'waits']);
  });

  it('reserves capacity for one Job at a time at each priority', () => {
    const running = ['a', 'b'].map((node) => job(`j-${node}`, { cpu: 2, node }));
    const [first, second, urgent] = [0, 0, 7].map((priority, at) =>
      job(`${'xyz'[at]}-1`, { cpu: 4, since: LONG_AGO, priority }),
    );
    const both = outcomes(viewOf(running, [], 'ab'), [first!, second!]);
    assert.match(both[0]!, /^[ab]!$/);
    assert.equal(both[1], 'waits');
    const kept = { ...first!, status: { ...first!.status, nominatedNodeName: 'a' } };
    assert.match(outcomes(viewOf(running, [kept], 'ab'), [urgent!])[0]!, /^[ab]!/);
    assert.deepEqual(outcomes(viewOf(running, [kept], 'ab'), [kept, second!]), ['a!', 'waits']);
  });
});
