// As policies, pods and namespaces change, the kernel's rules always equal those of a full recomputation.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import type {
  Family,
  RulesetChange,
  Ruleset,
} from '../../../../../actors/node/routing/nftables/ruleset.ts';
import {
  createPolicyMemory,
  policiesActor,
} from '../../../../../actors/node/routing/policies/policies-actor.ts';
import { CLUSTER_POLICY } from '../../../../../actors/node/routing/policies/policies-in-view.ts';
import { policyRuleSection } from '../../../../../actors/node/routing/policies/base-rules.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';
import { createActorSystem, ok } from '../../../../../runtime/index.ts';
import type { ActorRef, Result } from '../../../../../runtime/index.ts';
import { cases, people, type Person } from './policy-cases.ts';
import { createPolicyCluster, kindOf, podOf } from './policy-cluster.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

/** Sets with their elements, and chains. What is not there cannot be used. */
function createKernel() {
  const sets = new Map<string, Map<string, string>>();
  const chains = new Map<string, readonly string[]>();
  for (const words of Object.keys(policyRuleSection.sets('ip', 'numbers')))
    sets.set(words.split(' ')[1]!, new Map());
  const apply = (change: RulesetChange): void => {
    switch (change.type) {
      case 'set':
        sets.set(change.name, sets.get(change.name) ?? new Map());
        break;
      case 'no-set':
        assert.ok(sets.delete(change.name));
        break;
      case 'chain':
        chains.set(change.name, change.rules);
        break;
      case 'no-chain':
        assert.ok(chains.delete(change.name));
        break;
      case 'element':
        sets.get(change.in)!.set(change.key, change.value ?? '');
        break;
      case 'no-element':
        assert.ok(sets.get(change.in)!.delete(change.key));
    }
  };
  const sorted = <V>(map: ReadonlyMap<string, V>) =>
    [...map].sort(([one], [other]) => (one < other ? -1 : 1));
  return {
    apply,
    shown: () => ({
      sets: sorted(sets).map(([name, elements]) => [name, sorted(elements)]),
      chains: sorted(chains),
    }),
  };
}

function scene() {
  const simulation = createSimulation(1);
  const { clock, random, dispatcher } = simulation.peer('a');
  const log = createRingLogger(clock, 10);
  const onFailure = (): void => undefined;
  const system = createActorSystem({ peer: 'a', clock, random, dispatcher, log, onFailure });
  const cluster = createPolicyCluster([]);
  const kernel = createKernel();
  let told: RulesetChange[] = [];
  let writing: ((result: Result<void>) => void)[] = [];
  let isBroken = false;
  const rules: Ruleset = {
    change: (family: Family, changes) => {
      if (isBroken) {
        isBroken = false;
        throw new Error('a bug');
      }
      if (family === 'ip6') return assert.equal(changes.length, 0);
      told.push(...changes);
      changes.forEach(kernel.apply);
    },
    expect: () => () => undefined,
    settled: () => new Promise((resolve) => void writing.push(resolve)),
  };
  const isDirect = (): boolean => true;
  const pods = createRunningPods(cluster.view, 'here');
  const actor = system.spawn(
    'policies',
    policiesActor,
    {
      view: cluster.view,
      rules,
      memory: createPolicyMemory(cluster.view, 'here', pods, isDirect),
      podPaths: { onChange: () => () => undefined },
      report: () => assert.fail('there is no budget'),
    },
    { directive: 'restart', maxRestarts: 5, withinMs: 60_000, backoffMs: 1 },
  );
  return {
    cluster,
    actor,
    kernel,
    /** The updates sent since the last call. */
    updates: () => {
      const updates = told;
      told = [];
      return updates;
    },
    written: () => {
      for (const resolve of writing) resolve(ok(undefined));
      writing = [];
    },
    settle: () => simulation.run({ untilMs: simulation.nowMs() + 100 }),
    /** The next change throws, and the actor restarts. */
    breakOnce: () => void (isBroken = true),
    expected: () => {
      const fresh = createKernel();
      const known = createRunningPods(cluster.view, 'here');
      const memory = createPolicyMemory(cluster.view, 'here', known, isDirect);
      memory.families.get('ip')!.renew().forEach(fresh.apply);
      return fresh.shown();
    },
  };
}

const policies = cases.flatMap((one) => one.policies);
const [first, second] = people as [Person, Person];

const answerTo = (
  tell: (result: Result<void>) => void = () => undefined,
): ActorRef<Result<void>> => ({
  address: 'a:/ask/1' as ActorRef<never>['address'],
  tell,
});

type Scene = ReturnType<typeof scene>;
type Step = (on: Scene) => void;

const podWith = (
  person: Person,
  change: { label?: string; node?: string; phase?: string },
): KubernetesObject => {
  const pod = podOf(person) as { metadata: object; spec: object; status: object };
  return {
    metadata: { ...pod.metadata, labels: { pod: change.label ?? person.name } },
    spec: { ...pod.spec, nodeName: change.node ?? 'here' },
    status: { ...pod.status, phase: change.phase ?? 'Running' },
  } as KubernetesObject;
};

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.constantFrom(...policies).map(
      (one): Step =>
        ({ cluster }) =>
          cluster.put(kindOf(one), one),
    ),
  },
  fc.constantFrom(...policies).map(
    (one): Step =>
      ({ cluster }) =>
        cluster.drop(kindOf(one), one),
  ),
  fc
    .record({
      person: fc.constantFrom(...people),
      label: fc.constantFrom('a', 'b', 'c', 'd'),
      node: fc.constantFrom('here', 'there'),
      phase: fc.constantFrom('Running', 'Running', 'Failed'),
      // An address goes on to the next pod.
      address: fc.constantFrom(first.address, second.address, undefined),
    })
    .map(({ person, address = person.address, ...change }): Step => ({ cluster }) => {
      for (const other of people) {
        const pod = cluster.view.get('Pod', other.namespace, other.name);
        if (other !== person && pod?.status?.podIP === address) cluster.drop('Pod', podOf(other));
      }
      cluster.put('Pod', podWith({ ...person, address }, change));
    }),
  fc.constantFrom(...people).map(
    (one): Step =>
      ({ cluster }) =>
        cluster.drop('Pod', podOf(one)),
  ),
  fc.record({ name: fc.constantFrom('x', 'y', 'z'), space: fc.constantFrom('x', 'y', 'z') }).map(
    ({ name, space }): Step =>
      ({ cluster }) =>
        cluster.put('Namespace', { metadata: { name, labels: { space } } }),
  ),
);

describe("the kernel's rules for pods", () => {
  it('equal those of a full recomputation, after any changes', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(step, { maxLength: 4 }), { maxLength: 12 }), async (all) => {
        const on = scene();
        for (const steps of all) {
          for (const one of steps) one(on);
          await on.settle();
          assert.deepEqual(on.kernel.shown(), on.expected());
        }
      }),
      { numRuns: 60 },
    );
  });

  it('change by one element when a pod comes that a rule selects', async () => {
    const on = scene();
    const [both] = cases.find(({ says }) => says.startsWith('wants either'))!.policies;
    on.cluster.put('NetworkPolicy', both!);
    await on.settle();
    on.updates();
    const friend = { ...second, name: 'b', uid: 'new', address: '10.244.2.7' };
    on.cluster.put('Pod', {
      ...podWith(friend, { node: 'there' }),
      metadata: { namespace: 'x', name: 'new', uid: 'new', labels: { pod: 'b' } },
    });
    await on.settle();
    const [element, ...more] = on.updates();
    assert.deepEqual(more, []);
    assert.ok(element?.type === 'element' && element.key === '10.244.2.7');
  });

  it('forget a pod whose successor has its name', async () => {
    const on = scene();
    const [both] = cases.find(({ says }) => says.startsWith('wants either'))!.policies;
    on.cluster.put('NetworkPolicy', both!);
    const guest = people.find(({ uid }) => uid === 'y-b')!;
    on.cluster.put('Pod', podWith(guest, { node: 'there' }));
    await on.settle();
    const isLetIn = (address: string): boolean =>
      JSON.stringify(on.kernel.shown().sets).includes(`"${address}"`);
    assert.ok(isLetIn(guest.address));
    // As after a snapshot, which tells of no pod in between.
    const next = { ...guest, uid: 'next', address: '10.244.9.9' };
    on.cluster.put('Pod', podWith(next, { node: 'there' }));
    await on.settle();
    assert.deepEqual([guest.address, next.address].map(isLetIn), [false, true]);
  });

  it('stay while a pod runs that the zone has deleted', async () => {
    const on = scene();
    on.cluster.put('NetworkPolicy', cases[1]!.policies[0]!);
    const isClosed = (): boolean =>
      on.kernel
        .shown()
        .sets.some(
          ([name, all]) => name === 'to-pod' && JSON.stringify(all).includes('10.244.1.99'),
        );
    const start = (uid: string): void =>
      on.actor.tell({ type: 'starts', uid, addresses: ['10.244.1.99'], replyTo: answerTo() });
    start(first.uid);
    await on.settle();
    on.cluster.drop('Pod', podOf(first));
    await on.settle();
    assert.ok(isClosed());
    on.actor.tell({ type: 'ended', uid: first.uid });
    await on.settle();
    assert.ok(!isClosed());
    // The address may have another owner before the end is told. Nothing closes that one.
    on.cluster.put('Pod', podOf(first));
    start(first.uid);
    await on.settle();
    on.cluster.drop('Pod', podOf(first));
    await on.settle();
    assert.ok(isClosed());
    start('y-a');
    await on.settle();
    assert.ok(!isClosed());
    on.actor.tell({ type: 'ended', uid: first.uid });
    await on.settle();
    assert.ok(!isClosed());
  });

  it('isolate a pod that was deleted while this peer was down', async () => {
    const on = scene();
    const closed = (): readonly string[] =>
      JSON.stringify(on.kernel.shown().sets).match(/"10\.244\.1\.77","[^"]*"/g) ?? [];
    const start = { type: 'starts', uid: 'lost', addresses: ['10.244.1.77'] } as const;
    on.actor.tell({ ...start, replyTo: answerTo() });
    await on.settle();
    const element = '"10.244.1.77","jump closed"';
    assert.deepEqual(closed(), [element, element]);
    on.actor.tell({ type: 'ended', uid: 'lost' });
    await on.settle();
    assert.deepEqual(closed(), []);
  });

  it('contain no raw policy text that a third-party CRD lets through', async () => {
    const on = scene();
    const subject = { namespaces: {} };
    const from = [subject];
    const number = '80 accept; flush ruleset';
    const odd = [
      {},
      { subject, ingress: 'all' },
      { subject, ingress: [{ action: 'Log', from }] },
      {
        subject,
        ingress: [
          { action: 'Accept', from, protocols: [{ tcp: { destinationPort: { number } } }] },
        ],
      },
    ];
    for (const [at, spec] of odd.entries()) {
      on.cluster.put(CLUSTER_POLICY, { metadata: { name: `odd-${at}` }, spec } as KubernetesObject);
    }
    await on.settle();
    const rules = on.kernel.shown().chains.flatMap(([, texts]) => texts);
    assert.deepEqual([...new Set(rules)], ['reject with icmp type admin-prohibited']);
  });

  it('contain nothing from a status that is not an address', () => {
    const { view, put } = createPolicyCluster(cases[1]!.policies);
    put('Pod', podWith({ ...first, address: 'fd00::1 }; flush ruleset' }, {}));
    const pods = createRunningPods(view, 'here');
    const { families } = createPolicyMemory(view, 'here', pods, () => true);
    assert.deepEqual(families.get('ip6')!.renew(), []);
  });

  it('are there before the containers of a pod start', async () => {
    const on = scene();
    on.cluster.put('NetworkPolicy', cases[1]!.policies[0]!);
    on.cluster.put('Pod', { ...podOf(first), status: {} } as KubernetesObject);
    await on.settle();
    const started: string[] = [];
    for (const [uid, address] of [
      [first.uid, '10.244.1.99'],
      ['y-a', '10.244.1.21'],
    ] as const) {
      const replyTo = answerTo((result) => void started.push(`${uid} ${result.ok}`));
      on.actor.tell({ type: 'starts', uid, addresses: [address], replyTo });
    }
    await on.settle();
    // The pod without a policy waits for nothing.
    assert.deepEqual(started, ['y-a true']);
    const isClosed = ([name, elements]: readonly unknown[]): boolean =>
      name === 'to-pod' && JSON.stringify(elements).includes('10.244.1.99');
    assert.ok(on.kernel.shown().sets.some(isClosed));
    // A bug that restarts the policies actor keeps no pod waiting.
    on.breakOnce();
    on.cluster.drop('NetworkPolicy', cases[1]!.policies[0]!);
    await on.settle();
    on.cluster.put('NetworkPolicy', cases[1]!.policies[0]!);
    await on.settle();
    assert.ok(on.kernel.shown().sets.some(isClosed));
    on.written();
    await on.settle();
    assert.deepEqual(started, ['y-a true', `${first.uid} true`]);
  });
});
