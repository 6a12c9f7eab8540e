// The meaning of network policies: every pod tries to reach every other pod, on all tested ports.

import assert from 'node:assert/strict';
import { createPolicyEvaluator } from '../../../../../actors/node/routing/policies/policy-evaluator.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';
import { cases, doors, isLet, outsider, people, type Moment } from './policy-cases.ts';
import { createPolicyCluster, kindOf, label, podOf, type PolicyCluster } from './policy-cluster.ts';
import { suiteCases } from './suite-cases.ts';

describe('the policy evaluator', () => {
  for (const { says, later = [], ...first } of [...cases, ...suiteCases]) {
    it(says, () => {
      const cluster = createPolicyCluster([]);
      for (const moment of [first, ...later]) assertMoment(cluster, moment);
    });
  }

  function assertMoment(cluster: PolicyCluster, { policies, labelled, lines }: Moment): void {
    for (const policy of policies) cluster.put(kindOf(policy), policy);
    label(cluster, labelled);
    const judge = createPolicyEvaluator(cluster.view, 'here');
    const wrong: string[] = [];
    for (const from of [...people, outsider]) {
      for (const to of [...people, outsider]) {
        for (const door of doors) {
          const at = 'uid' in to ? { podUid: to.uid, ...door } : { address: to.address, ...door };
          const expected = isLet(lines, from, to, door);
          if (judge.mayReach(from.address, at) === expected) continue;
          const names = `${from.namespace}/${from.name} > ${to.namespace}/${to.name}`;
          wrong.push(`${names}:${door.port}/${door.protocol} should be ${expected}`);
        }
      }
    }
    assert.deepEqual(wrong, []);
  }

  it('lets programs of the machine reach every pod, as probes must', () => {
    const [, closed] = cases;
    const judge = createPolicyEvaluator(createPolicyCluster(closed!.policies).view, 'here');
    const to = { podUid: people[0]!.uid, port: 80, protocol: 'TCP' };
    assert.deepEqual(
      ['127.0.0.1', '::1', '::ffff:127.0.0.1', '192.0.2.9'].map((from) => judge.mayReach(from, to)),
      [true, true, true, false],
    );
  });

  it('knows a pod before its status has an address, and while it runs on after it was deleted', () => {
    const [both] = cases.find(({ says }) => says.startsWith('wants either'))!.policies;
    const cluster = createPolicyCluster([both!]);
    const pods = createRunningPods(cluster.view, 'here');
    const judge = createPolicyEvaluator(cluster.view, 'here', pods);
    const [closed] = people as [(typeof people)[0]];
    const friend = people.find(({ uid }) => uid === 'y-b')!;
    const address = '10.244.1.99';
    const isLetIn = (to = closed): boolean =>
      judge.mayReach(address, { podUid: to.uid, port: 80, protocol: 'TCP' });
    assert.ok(!isLetIn(), 'nobody has the address');
    pods.started(friend.uid, [address]);
    assert.ok(isLetIn(), 'its status has another one');
    cluster.drop('Pod', podOf(friend));
    assert.ok(isLetIn(), 'deleted with force');
    pods.ended(friend.uid);
    assert.ok(!isLetIn(), 'ended');
    // Nor does a policy forget whom it covers.
    pods.started(closed.uid, [closed.address]);
    cluster.drop('Pod', podOf(closed));
    assert.ok(!isLetIn());
  });
});
