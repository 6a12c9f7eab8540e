// Who may write in a namespace that controls the machines: only those whom a cluster administrator trusts with them. Pure.
//
// Any write there may end up in a privileged pod: its template, a script in a ConfigMap, an image, or `exec`.

import type {
  ClusterRoleBinding,
  PolicyRule,
  RoleBinding,
  RoleRef,
  Subject,
} from 'kubernetes-types/rbac/v1.d.ts';
import type { StoreView } from '../../../consensus/index.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { builtInKinds } from '../../kinds/served-kinds.ts';
import type { Requester } from '../../kinds/kind-definition.ts';
import { grantCommand, grantedTo } from '../../objects/access/namespace-grants.ts';
import { ADMINISTRATORS_BINDING } from '../../objects/federation/zone-administrators.ts';
import { invitedName, type Grant } from '../../objects/users/grants.ts';
import { otherZones, usersIn } from '../../objects/users/records.ts';
import { rolesOf } from '../../objects/users/user-roles.ts';

/** RBAC objects, from the object view or from the store. */
export interface RoleSource {
  readonly bindings: readonly (RoleBinding | ClusterRoleBinding)[];
  readonly rulesOf: (role: RoleRef, namespace: string) => readonly PolicyRule[] | undefined;
}

const READS: readonly string[] = ['get', 'list', 'watch'];
const HARMLESS_RESOURCES: readonly string[] = [
  'events',
  'leases',
  'localsubjectaccessreviews',
  'selfsubjectaccessreviews',
  'selfsubjectreviews',
  'selfsubjectrulesreviews',
  'subjectaccessreviews',
  'tokenreviews',
];
const HARMLESS_SUBRESOURCES: readonly string[] = ['status', 'scale', 'eviction', 'binding'];

/** Whether such a request could change what the pods of a namespace do. */
export const isGuardedWrite = (verb: string, resource: string, subresource = ''): boolean =>
  !READS.includes(verb) &&
  !HARMLESS_RESOURCES.includes(resource) &&
  !HARMLESS_SUBRESOURCES.includes(subresource);

const allowsAll = ({ apiGroups, resources, verbs, resourceNames = [] }: PolicyRule): boolean =>
  resourceNames.length === 0 && [apiGroups, resources, verbs].every((one) => one?.includes('*'));

const makesAdministrators = (
  { metadata, roleRef }: RoleBinding | ClusterRoleBinding,
  { rulesOf }: RoleSource,
): boolean => metadata?.namespace === undefined && rulesOf(roleRef, '')?.some(allowsAll) === true;

/** The namespace of a ServiceAccount's user name, also of another zone's. */
export const namespaceOfAccount = (user: string): string | undefined =>
  /^(?:zone:[^:]+:)?system:serviceaccount:([^:]+):/.exec(user)?.[1];

export const accountName = (namespace: string, name: string): string =>
  `system:serviceaccount:${namespace}:${name}`;

/** As the grant `trusted-writers` names it. */
function entryOf({ kind, name, namespace }: Subject, home = ''): string {
  if (kind === 'ServiceAccount') return accountName(namespace || home, name);
  return `${kind === 'Group' ? 'group:' : ''}${withoutZone(name)}`;
}

/** A spread namespace has one list for all its zones. */
const withoutZone = (name: string): string => name.replace(/^zone:[^:]+:/, '');

/** The namespaces with a ServiceAccount that is a cluster administrator. Whoever writes there can take its token. */
export const administratorNamespaces = (roles: RoleSource): ReadonlySet<string> =>
  new Set(
    roles.bindings
      .filter((binding) => makesAdministrators(binding, roles))
      .flatMap(({ subjects = [] }) => subjects.map((subject) => entryOf(subject)))
      .flatMap(
        (entry) =>
          namespaceOfAccount(entry) ?? /^group:system:serviceaccounts:(.+)/.exec(entry)?.[1] ?? [],
      ),
  );

export function isListedWriter(
  namespace: KubernetesObject | undefined,
  { name, groups }: Pick<Requester, 'name' | 'groups'>,
): boolean {
  const own = new Set([withoutZone(name), ...groups.map((one) => `group:${withoutZone(one)}`)]);
  return grantedTo(namespace, 'trusted-writers').some((entry) => own.has(entry));
}

export const trustCommand = (namespace: KubernetesObject, users: readonly string[]): string =>
  grantCommand(namespace.metadata!.name!, 'trusted-writers', [
    ...new Set([...grantedTo(namespace, 'trusted-writers'), ...users.map(withoutZone)]),
  ]);

const CLUSTER_SCOPED: ReadonlySet<string> = new Set(
  builtInKinds.all.flatMap(({ names }) => (names.namespaced ? [] : names.plural)),
);

const allowsGuardedWrite = ({ verbs, resources = [] }: PolicyRule): boolean =>
  resources.some((path) => {
    const [resource = '', subresource] = path.split('/');
    const isWrite = verbs.some((verb) => isGuardedWrite(verb, resource, subresource));
    return isWrite && !CLUSTER_SCOPED.has(resource);
  });

/** Skein's own bindings give no write access, or only to the administrators of other zones. */
const isBuiltIn = ({ metadata }: RoleBinding | ClusterRoleBinding): boolean =>
  /^(system|skein):/.test(metadata?.name ?? '') || metadata?.name === ADMINISTRATORS_BINDING;

/** Everybody but cluster administrators whose roles let them write in the namespace. */
export function writersOf(
  namespace: string,
  roles: RoleSource,
  records: Pick<StoreView, 'get' | 'range'>,
): readonly string[] {
  const administrators = roles.bindings
    .filter((binding) => makesAdministrators(binding, roles))
    .flatMap(({ subjects = [] }) => subjects.map((subject) => entryOf(subject)));
  const bound = roles.bindings
    .filter((binding) => (binding.metadata?.namespace ?? namespace) === namespace)
    .filter((binding) => !isBuiltIn(binding))
    .filter(({ roleRef }) => roles.rulesOf(roleRef, namespace)?.some(allowsGuardedWrite))
    .flatMap(({ subjects = [] }) => subjects.map((subject) => entryOf(subject, namespace)));
  const writes = ({ role, namespace: scope }: Grant): boolean =>
    scope === '' ? role === 'edit' : scope === namespace && role !== 'view';
  const invited = ['', ...otherZones(records)]
    .flatMap((zone) => usersIn(records, zone))
    .filter(([, user]) => rolesOf(user).some(writes))
    .map(([name]) => invitedName(name));
  return [...new Set([...bound, ...invited]).difference(new Set(administrators))].toSorted();
}
