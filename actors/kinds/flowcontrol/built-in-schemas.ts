// The FlowSchemas that every cluster has, with Kubernetes' names, precedences and rules.

import type {
  FlowSchema,
  PolicyRulesWithSubjects,
  ResourcePolicyRule,
  Subject,
} from 'kubernetes-types/flowcontrol/v1.d.ts';
import { AUTO_UPDATE_SPEC } from './auto-update.ts';

const ALL = ['*'];

const groups = (...names: readonly string[]): Subject[] =>
  names.map((name) => ({ kind: 'Group', group: { name } }));
const users = (...names: readonly string[]): Subject[] =>
  names.map((name) => ({ kind: 'User', user: { name } }));

const EVERYBODY = groups('system:unauthenticated', 'system:authenticated');
const NODES = groups('system:nodes');
const SYSTEM_ACCOUNTS: Subject[] = [
  { kind: 'ServiceAccount', serviceAccount: { name: '*', namespace: 'kube-system' } },
];

const EVERYTHING = {
  resourceRules: [
    { verbs: ALL, apiGroups: ALL, resources: ALL, clusterScope: true, namespaces: ALL },
  ],
  nonResourceRules: [{ verbs: ALL, nonResourceURLs: ALL }],
};

const leases = (verbs: string[]): ResourcePolicyRule => ({
  verbs,
  apiGroups: ['coordination.k8s.io'],
  resources: ['leases'],
  namespaces: ALL,
});

function schema(
  name: string,
  [level, matchingPrecedence, distinguisher]: readonly [string, number, string?],
  rule: PolicyRulesWithSubjects,
): FlowSchema {
  return {
    metadata: { name, annotations: { [AUTO_UPDATE_SPEC]: 'true' } },
    spec: {
      priorityLevelConfiguration: { name: level },
      matchingPrecedence,
      ...(distinguisher === undefined ? {} : { distinguisherMethod: { type: distinguisher } }),
      rules: [rule],
    },
  };
}

/** The mandatory FlowSchemas. Their specs are immutable. */
export const MANDATORY_SCHEMAS: readonly FlowSchema[] = [
  schema('exempt', ['exempt', 1], { subjects: groups('system:masters'), ...EVERYTHING }),
  schema('catch-all', ['catch-all', 10_000, 'ByUser'], { subjects: EVERYBODY, ...EVERYTHING }),
];

export const BUILT_IN_SCHEMAS: readonly FlowSchema[] = [
  ...MANDATORY_SCHEMAS,
  schema('probes', ['exempt', 2], {
    subjects: EVERYBODY,
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
  }),
  schema('system-leader-election', ['leader-election', 100, 'ByUser'], {
    subjects: [
      ...users('system:kube-controller-manager', 'system:kube-scheduler'),
      ...SYSTEM_ACCOUNTS,
    ],
    resourceRules: [leases(['get', 'create', 'update'])],
  }),
  schema('system-node-high', ['node-high', 400, 'ByUser'], {
    subjects: NODES,
    resourceRules: [
      {
        verbs: ALL,
        apiGroups: [''],
        resources: ['nodes', 'nodes/status'],
        clusterScope: true,
        namespaces: ALL,
      },
      leases(ALL),
    ],
  }),
  schema('system-nodes', ['system', 500, 'ByUser'], { subjects: NODES, ...EVERYTHING }),
  schema('kube-controller-manager', ['workload-high', 800, 'ByNamespace'], {
    subjects: users('system:kube-controller-manager'),
    ...EVERYTHING,
  }),
  schema('kube-scheduler', ['workload-high', 800, 'ByNamespace'], {
    subjects: users('system:kube-scheduler'),
    ...EVERYTHING,
  }),
  schema('kube-system-service-accounts', ['workload-high', 900, 'ByNamespace'], {
    subjects: SYSTEM_ACCOUNTS,
    ...EVERYTHING,
  }),
  schema('service-accounts', ['workload-low', 9_000, 'ByUser'], {
    subjects: groups('system:serviceaccounts'),
    ...EVERYTHING,
  }),
  schema('global-default', ['global-default', 9_900, 'ByUser'], {
    subjects: EVERYBODY,
    ...EVERYTHING,
  }),
];
