// A policy costs the kernel's table linear space, and one that does not fit the budget affects only its own namespace.

import assert from 'node:assert/strict';
import type { NetworkPolicy, NetworkPolicyIngressRule } from 'kubernetes-types/networking/v1.d.ts';
import { validatePolicySize } from '../../../../../actors/kinds/networking/network-policy-validation.ts';
import type { RulesetChange } from '../../../../../actors/node/routing/nftables/ruleset.ts';
import { createKernelPolicies } from '../../../../../actors/node/routing/policies/kernel-policies.ts';
import { createRunningPods } from '../../../../../actors/node/routing/policies/running-pods.ts';
import { createPolicyCluster, podOf } from './policy-cluster.ts';

const REJECT = 'reject with icmp type admin-prohibited';
const times = <T>(length: number, make: (n: number) => T): T[] =>
  Array.from({ length }, (_, n) => make(n));

const policyOf = (
  namespace: string,
  name: string,
  ingress: NetworkPolicyIngressRule[],
): NetworkPolicy => ({
  metadata: { namespace, name },
  spec: { podSelector: {}, policyTypes: ['Ingress'], ingress },
});

/** Selects every pod of the cluster, with a selector of its own for each `n`. */
const everybody = (n: number) => ({
  namespaceSelector: {},
  podSelector: { matchExpressions: [{ key: 'a', operator: 'NotIn', values: [`v${n}`] }] },
});

function createNode(budget: number, ...policies: readonly NetworkPolicy[]) {
  const cluster = createPolicyCluster([]);
  const { view, put } = cluster;
  for (const policy of policies) put('NetworkPolicy', policy);
  const pods = createRunningPods(view, 'here');
  const kernel = createKernelPolicies({
    family: 'ip',
    node: 'here',
    view,
    pods,
    budget,
    isDirect: () => true,
  });
  const changes = kernel.renew();
  return {
    ...cluster,
    kernel,
    changes,
    overBudget: () => [...kernel.overBudget()].map(({ name }) => name),
  };
}

const chainsIn = (changes: readonly RulesetChange[]): readonly (readonly string[])[] =>
  changes.flatMap((change) => (change.type === 'chain' ? [change.rules] : []));

describe('the cost of network policies', () => {
  it('is at most twelve rules for any numbers of selectors, ranges and ports', () => {
    const from = [
      ...times(1_000, (n) => ({ podSelector: { matchLabels: { a: `v${n}` } } })),
      ...times(1_000, (n) => ({ ipBlock: { cidr: `10.${n >> 7}.${(n & 127) * 2}.0/24` } })),
    ];
    const ports = [
      ...times(1_000, (n) => ({ port: `p${n}` })),
      ...times(1_000, (n) => ({ port: 2 * n + 2 })),
    ];
    const node = createNode(40_000, policyOf('x', 'wide', [{ from, ports }]));
    assert.deepEqual(
      [chainsIn(node.changes).map(({ length }) => length), node.overBudget()],
      [[5], []],
    );
    assert.ok(JSON.stringify(node.changes).length < 100_000);
  });

  it('subtracts exceptions from their own range only', () => {
    const from = [
      { ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16', '10.1.2.0/24', '10.255.0.0/16'] } },
      { ipBlock: { cidr: '10.1.1.0/24' } },
    ];
    const ranges = '10.0.0.0-10.0.255.255, 10.1.1.0-10.1.1.255, 10.2.0.0-10.254.255.255';
    const { changes } = createNode(Infinity, policyOf('x', 'ranges', [{ from }]));
    assert.deepEqual(chainsIn(changes), [[`ip saddr { ${ranges} } return`, REJECT]]);
  });

  it('admits no traffic by a policy peer that cannot be parsed', () => {
    const from = [
      { podSelector: { matchExpressions: [{ key: 'a', operator: 'Near' }] } },
      { ipBlock: { cidr: '10.0.0.0/8', except: ['ten'] } },
    ];
    assert.deepEqual(chainsIn(createNode(Infinity, policyOf('x', 'odd', [{ from }])).changes), [
      [REJECT],
    ]);
  });

  const greedy = policyOf(
    'x',
    'greedy',
    times(100, (n) => ({ from: [everybody(n)] })),
  );
  const modest = (namespace: string) => policyOf(namespace, 'modest', [{ ports: [{ port: 80 }] }]);

  it('leaves out only the rules of the most expensive policy, which still isolates its pods', () => {
    const node = createNode(1_000, greedy, modest('y'));
    assert.deepEqual(node.overBudget(), ['networkpolicy x/greedy']);
    assert.deepEqual(chainsIn(node.changes), [[REJECT], ['tcp dport 80 return', REJECT]]);
    assert.deepEqual(createNode(1_000, greedy, modest('x')).overBudget(), [
      'networkpolicy x/greedy',
    ]);
    assert.deepEqual(createNode(10_000, greedy, modest('y')).overBudget(), []);
  });

  it('counts a set once, however many policies name it', () => {
    const shared = times(40, (n) => policyOf('x', `p${n}`, [{ from: [everybody(0)] }]));
    assert.deepEqual(createNode(500, ...shared).overBudget(), []);
  });

  it('is counted again when new pods fill the sets, and when they are gone', () => {
    const node = createNode(5_000, greedy);
    const pods = times(60, (n) =>
      podOf({ namespace: 'z', name: `n${n}`, uid: `n${n}`, address: `10.244.7.${n + 1}`, web: 80 }),
    );
    for (const pod of pods) {
      node.put('Pod', pod);
      node.kernel.follow({
        areRulesNew: false,
        areNodesNew: false,
        pods: new Set([pod.metadata!.uid!]),
      });
    }
    assert.deepEqual(node.overBudget(), ['networkpolicy x/greedy']);
    for (const pod of pods) node.drop('Pod', pod);
    node.kernel.renew();
    assert.deepEqual(node.overBudget(), []);
  });

  it('is limited to 1,000 rules and selectors, unless the policy was stored with more', () => {
    const sized = (count: number) =>
      policyOf(
        'x',
        'a',
        times(count, (n) => ({ from: [everybody(n)] })),
      );
    assert.deepEqual(validatePolicySize(sized(1_000)), []);
    assert.match(validatePolicySize(sized(1_001))[0]!.message, /1001 rules, and the limit is 1000/);
    assert.match(validatePolicySize(sized(1_001))[1]!.message, /1001 peers with selectors/);
    assert.deepEqual(validatePolicySize(sized(1_500), sized(1_500)), []);
    assert.equal(validatePolicySize(sized(1_501), sized(1_500)).length, 2);
  });
});
