// The kernel decides as the policy evaluator does: real connections between network namespaces, for the same cases.

import assert from 'node:assert/strict';
import { createKernelPolicies } from '../../../../../actors/node/routing/policies/kernel-policies.ts';
import { policyRuleSection } from '../../../../../actors/node/routing/policies/base-rules.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';
import { createTableState } from '../../../../../actors/node/routing/nftables/table-state.ts';
import { machineTrouble } from '../../../../containerd/machine.ts';
import { skipBecause } from '../../../../skip-because.ts';
import { createPodNetworks, type PodNetworks } from './pod-networks.ts';
import { cases, doors, isLet, outsider, people, type Moment } from './policy-cases.ts';
import { createPolicyCluster, kindOf, label } from './policy-cluster.ts';
import { suiteCases } from './suite-cases.ts';

const everybody = [...people, outsider];
/** This kernel may lack SCTP, and programs here cannot speak it. */
const spoken = doors.filter(({ protocol }) => protocol !== 'SCTP');

describe('policies in the kernel', () => {
  let networks: PodNetworks;
  const cluster = createPolicyCluster([]);
  const table = createTableState('ip', [policyRuleSection]);
  const policies = createKernelPolicies({
    family: 'ip',
    node: 'here',
    view: cluster.view,
    pods: createRunningPods(cluster.view, 'here'),
    isDirect: () => false,
  });

  before(async function () {
    skipBecause(this, 'traffic', await machineTrouble());
    networks = await createPodNetworks(everybody.map(({ address }) => address));
    await networks.nft(table.whole());
  });
  after(() => networks?.close());

  const follow = async (): Promise<void> => {
    const pods = new Set(people.map(({ uid }) => uid));
    table.change(policies.follow({ areRulesNew: true, pods, areNodesNew: false }));
    await networks.nft(table.changes().join('\n'));
    await networks.nft(table.leftovers().join('\n'));
    table.swept();
  };

  for (const { says, later = [], ...first } of [...cases, ...suiteCases]) {
    it(says, async () => {
      const moments = [first, ...later];
      for (const moment of moments) await assertMoment(moment);
      for (const policy of moments.flatMap((moment) => moment.policies)) {
        cluster.drop(kindOf(policy), policy);
      }
    });
  }

  async function assertMoment({ policies: wanted, labelled, lines }: Moment): Promise<void> {
    for (const policy of wanted) cluster.put(kindOf(policy), policy);
    label(cluster, labelled);
    await follow();
    const tried = everybody.flatMap((from) =>
      everybody.flatMap((to) => spoken.map((door) => ({ from, to, door }))),
    );
    const outcomes = await networks.attempt(
      tried.map(({ from, to, door }) => ({ from: from.address, to: to.address, ...door })),
    );
    const wrong = tried.flatMap(({ from, to, door }, at) => {
      const expected = isLet(lines, from, to, door) ? 'yes' : 'EHOSTUNREACH';
      const names = `${from.namespace}/${from.name} > ${to.namespace}/${to.name}`;
      const is = outcomes[at]!;
      return is === expected ? [] : [`${names}:${door.port}/${door.protocol} ${is}`];
    });
    assert.deepEqual(wrong, []);
  }

  it('leaves nothing behind when the last policy is gone', async () => {
    await follow();
    const whole = await networks.nft('list table ip skein');
    assert.doesNotMatch(whole, /10\.244|-[0-9a-f]{20}/);
  });
});
