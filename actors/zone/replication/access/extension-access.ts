// The controller that publishes how extension API servers authenticate requests: a ConfigMap, and the right to read it.

import type { ConfigMap } from 'kubernetes-types/core/v1.d.ts';
import type { Role, RoleBinding } from 'kubernetes-types/rbac/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import { RBAC_GROUP } from '../../../kinds/rbac/role.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { FRONT_PROXY, frontProxyAuthority } from '../../../objects/routing/services/front-proxy.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';

const NAMESPACE = 'kube-system';
const CONFIG_MAP = 'extension-apiserver-authentication';
const READER = `${CONFIG_MAP}-reader`;

/** The headers in which peers identify the requesting user; each value is a JSON list. */
const HEADERS = {
  'requestheader-allowed-names': [FRONT_PROXY.user],
  'requestheader-username-headers': ['X-Remote-User'],
  'requestheader-uid-headers': ['X-Remote-Uid'],
  'requestheader-group-headers': ['X-Remote-Group'],
  'requestheader-extra-headers-prefix': ['X-Remote-Extra-'],
};

const role: Role = {
  metadata: { namespace: NAMESPACE, name: READER },
  rules: [
    {
      apiGroups: [''],
      resources: ['configmaps'],
      resourceNames: [CONFIG_MAP],
      verbs: ['get', 'list', 'watch'],
    },
  ],
};

const binding: RoleBinding = {
  metadata: { namespace: NAMESPACE, name: `system::${READER}` },
  roleRef: { apiGroup: RBAC_GROUP, kind: 'Role', name: READER },
  subjects: ['system:kube-controller-manager', 'system:kube-scheduler'].map((name) => ({
    apiGroup: RBAC_GROUP,
    kind: 'User',
    name,
  })),
};

const OBJECTS = ['ConfigMap', 'Role', 'RoleBinding'] as const;

function planFor(kind: (typeof OBJECTS)[number], given: object, { nowMs, random }: Moment): Plan {
  const made = prepareCreate(kind, given, { nowMs, uid: randomUuid(random) });
  if (!made.ok)
    throw new Error(`a default object for extension API servers is not valid: ${made.message}`);
  return { writes: [{ type: 'create', kind, object: made.object }] };
}

function configPlan(view: ObjectView, authority: string | undefined, moment: Moment): Plan {
  const found = view.get('ConfigMap', NAMESPACE, CONFIG_MAP);
  const proxies = frontProxyAuthority(view);
  // Without both CA certificates, extension servers would start and then trust no client.
  if (authority === undefined || proxies === undefined) return NO_PLAN;
  const data: ConfigMap['data'] = {
    'client-ca-file': authority,
    'requestheader-client-ca-file': proxies,
    ...Object.fromEntries(
      Object.entries(HEADERS).map(([at, names]) => [at, JSON.stringify(names)]),
    ),
  };
  if (found === undefined) {
    const metadata = { namespace: NAMESPACE, name: CONFIG_MAP };
    return planFor('ConfigMap', { metadata, data }, moment);
  }
  if (sameValue(found.data, data)) return NO_PLAN;
  return { writes: [{ type: 'update', kind: 'ConfigMap', object: { ...found, data } }] };
}

/** `authority` returns the API's CA certificate in PEM. */
export const extensionAccess = (authority: () => string | undefined): Controller => ({
  name: 'extension-access',
  writes: { ConfigMap: ['create', 'update'], Role: ['create'], RoleBinding: ['create'] },
  kinds: [...OBJECTS, 'Secret'],
  keysOf: ({ kind, key }) => {
    if (key.namespace !== NAMESPACE) return [];
    const isAuthority = kind === 'ConfigMap' && key.name === 'kube-root-ca.crt';
    if (isAuthority || (kind === 'Secret' && key.name === FRONT_PROXY.name)) return ['ConfigMap'];
    return key.name.endsWith(CONFIG_MAP) || key.name.endsWith(READER) ? [kind] : [];
  },
  allKeys: () => OBJECTS,
  reconcile: (view, kind, moment) => {
    if (kind === 'ConfigMap') return configPlan(view, authority(), moment);
    const wanted = kind === 'Role' ? role : binding;
    const isThere =
      kind === 'Role'
        ? view.get('Role', NAMESPACE, READER) !== undefined
        : view.get('RoleBinding', NAMESPACE, `system::${READER}`) !== undefined;
    return isThere ? NO_PLAN : planFor(kind as 'Role' | 'RoleBinding', wanted, moment);
  },
});
