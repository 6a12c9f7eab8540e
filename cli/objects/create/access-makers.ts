// `skein create` for access control: ServiceAccounts, roles and their bindings.

import { wrongUsage } from '../../shell/failure.ts';
import type { Fields, Maker, Order } from './maker-flags.ts';
import { givenFields, listed, neededText, pairsOf } from './maker-flags.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';

const GROUP = 'rbac.authorization.k8s.io';
const apiVersion = `${GROUP}/v1`;

const ruleFlags: FlagDefinitions = {
  verb: { value: 'VERB,…', repeatable: true, help: 'get, list, watch, create, update, delete, *' },
  resource: {
    value: 'KIND,…',
    repeatable: true,
    help: 'on which kinds: pods, deployments.apps, pods/log',
  },
  'resource-name': { value: 'NAME,…', repeatable: true, help: 'only on objects of these names' },
};

/** One rule per API group, as the API requires. */
async function rulesOf({ args, command, invocation }: Order): Promise<readonly Fields[]> {
  const verbs = listed(args, 'verb');
  const wanted = listed(args, 'resource');
  if (verbs.length === 0) throw wrongUsage(`\`skein ${command}\` needs --verb.`);
  if (wanted.length === 0) throw wrongUsage(`\`skein ${command}\` needs --resource.`);
  const { resources } = await invocation.session();
  const known = await resources();
  const groups = new Map<string, string[]>();
  for (const text of wanted) {
    const [kind = '', below] = text.split('/');
    const { group, plural } = kind === '*' ? { group: '', plural: '*' } : known.named(kind);
    const name = below === undefined ? plural : `${plural}/${below}`;
    groups.set(group, [...(groups.get(group) ?? []), name]);
  }
  const names = listed(args, 'resource-name');
  return [...groups].map(([group, resourcesOfGroup]) => ({
    apiGroups: [group],
    resources: resourcesOfGroup,
    verbs,
    ...(names.length === 0 ? {} : { resourceNames: names }),
  }));
}

const role: Maker = {
  kind: 'role',
  summary: 'Create a Role with permissions in one namespace',
  usage: '--verb VERB,… --resource KIND,…',
  flags: ruleFlags,
  examples: ['skein create role reader --verb get,list,watch --resource pods,pods/log'],
  make: async (order) => ({ apiVersion, kind: 'Role', rules: await rulesOf(order) }),
};

const clusterRole: Maker = {
  kind: 'clusterrole',
  namespaced: false,
  summary: 'Create a ClusterRole with permissions in the whole cluster',
  usage: '--verb VERB,… --resource KIND,…',
  flags: {
    ...ruleFlags,
    'non-resource-url': { value: 'PATH,…', repeatable: true, help: 'on paths such as /metrics' },
    'aggregation-rule': {
      value: 'KEY=VALUE,…',
      help: 'aggregate the ClusterRoles with these labels',
    },
  },
  examples: ['skein create clusterrole watcher --verb get,list,watch --resource nodes'],
  make: async (order) => {
    const { args } = order;
    const matchLabels = pairsOf(order, 'aggregation-rule');
    const typed = { apiVersion, kind: 'ClusterRole' };
    if (matchLabels !== undefined) {
      return {
        ...typed,
        aggregationRule: { clusterRoleSelectors: [{ matchLabels }] },
        rules: null,
      };
    }
    const nonResourceURLs = listed(args, 'non-resource-url');
    const paths =
      nonResourceURLs.length === 0 ? [] : [{ nonResourceURLs, verbs: listed(args, 'verb') }];
    const isPathsOnly = paths.length > 0 && listed(args, 'resource').length === 0;
    return { ...typed, rules: [...(isPathsOnly ? [] : await rulesOf(order)), ...paths] };
  },
};

const subjectFlags: FlagDefinitions = {
  user: { value: 'NAME', repeatable: true, help: 'to this user' },
  group: { value: 'NAME', repeatable: true, help: 'to this group' },
  serviceaccount: {
    value: 'NAMESPACE:NAME',
    repeatable: true,
    help: 'to this service account',
  },
};

function subjectsOf({ args }: Order): readonly Fields[] {
  const named = (flag: string, kind: string): readonly Fields[] =>
    args.texts(flag).map((name) => ({ apiGroup: GROUP, kind, name }));
  const accounts = args.texts('serviceaccount').map((text) => {
    const [namespace, name, ...more] = text.split(':');
    if (namespace && name && more.length === 0) return { kind: 'ServiceAccount', name, namespace };
    throw wrongUsage(`--serviceaccount ${JSON.stringify(text)} is not NAMESPACE:NAME.`);
  });
  return [...named('user', 'User'), ...named('group', 'Group'), ...accounts];
}

const roleBinding: Maker = {
  kind: 'rolebinding',
  summary: 'Give a role to users, groups or service accounts in a namespace',
  usage: '--role NAME | --clusterrole NAME',
  flags: {
    role: { value: 'NAME', help: 'the Role that they get' },
    clusterrole: { value: 'NAME', help: 'the ClusterRole that they get, in this namespace only' },
    ...subjectFlags,
  },
  examples: ['skein create rolebinding robot --clusterrole view --serviceaccount default:robot'],
  make: (order) => {
    const own = order.args.text('role');
    const shared = order.args.text('clusterrole');
    if ((own === undefined) === (shared === undefined)) {
      throw wrongUsage('Specify either --role or --clusterrole.');
    }
    const kind = own === undefined ? 'ClusterRole' : 'Role';
    return {
      apiVersion,
      kind: 'RoleBinding',
      roleRef: { apiGroup: GROUP, kind, name: own ?? shared },
      subjects: subjectsOf(order),
    };
  },
};

const clusterRoleBinding: Maker = {
  kind: 'clusterrolebinding',
  namespaced: false,
  summary: 'Give a ClusterRole to users, groups or service accounts everywhere',
  usage: '--clusterrole NAME',
  flags: { clusterrole: { value: 'NAME', help: 'the ClusterRole that they get' }, ...subjectFlags },
  examples: ['skein create clusterrolebinding admins --clusterrole cluster-admin --group admins'],
  make: (order) => ({
    apiVersion,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup: GROUP, kind: 'ClusterRole', name: neededText(order, 'clusterrole') },
    subjects: subjectsOf(order),
  }),
};

const serviceAccount: Maker = {
  kind: 'serviceaccount',
  aliases: ['sa'],
  summary: 'Create a ServiceAccount',
  examples: ['skein create serviceaccount robot'],
  make: () => givenFields({ apiVersion: 'v1', kind: 'ServiceAccount' }),
};

export const accessMakers: readonly Maker[] = [
  serviceAccount,
  role,
  clusterRole,
  roleBinding,
  clusterRoleBinding,
];
