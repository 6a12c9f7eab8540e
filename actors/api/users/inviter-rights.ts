// Who may invite, list and remove a user: whoever could create the role bindings that the user's role stands for.

import type { RoleBinding } from 'kubernetes-types/rbac/v1.d.ts';
import { RBAC_GROUP } from '../../kinds/rbac/role.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { credentialsOf } from '../../objects/users/credentials.ts';
import { clusterRolesOf, FEDERATED_GROUP, invitedName } from '../../objects/users/grants.ts';
import type { Grant } from '../../objects/users/grants.ts';
import type { UserRecord } from '../../objects/users/records.ts';
import { BY_ADMINISTRATOR, rolesOf } from '../../objects/users/user-roles.ts';
import { isMaster, type Authorization } from '../authorization/authorizer.ts';
import { escalationOf } from '../authorization/escalation.ts';
import type { User } from '../request/api-request.ts';
import { remoteAdministratorsOf } from './invited-roles.ts';

export const scopeText = (namespace: string): string =>
  namespace === '' ? 'the whole cluster' : `namespace ${namespace}`;

const bindingNames = (namespace: string) =>
  namespace === ''
    ? { group: RBAC_GROUP, plural: 'clusterrolebindings', kind: 'ClusterRoleBinding' }
    : { group: RBAC_GROUP, plural: 'rolebindings', kind: 'RoleBinding' };

/** Whether the user may use this verb on the role bindings of a namespace, or with '' of the whole zone. */
export function mayManage(
  { authorize }: Authorization,
  user: User,
  verb: 'create' | 'list' | 'delete',
  namespace: string,
): boolean {
  const { group, plural: resource } = bindingNames(namespace);
  const asked = { verb, group, resource, subresource: '', namespace, name: '' };
  return authorize(user, { type: 'resource', ...asked }).allowed;
}

/** Only users who have this zone's rights in other zones pass them on, and other zones' administrators who run this one. */
export const mayFederate = ({ mayAll }: Authorization, user: User): boolean =>
  isMaster(user) ||
  user.groups.includes(FEDERATED_GROUP) ||
  (remoteAdministratorsOf(user) !== undefined && mayAll(user));

function mayBind(
  authorization: Authorization,
  user: User,
  namespace: string,
  roleRef: RoleBinding['roleRef'],
): boolean {
  const granting = { user, names: bindingNames(namespace), namespace, authorization };
  const binding: RoleBinding = { roleRef };
  return (
    mayManage(authorization, user, 'create', namespace) &&
    escalationOf(granting, binding, undefined) === undefined
  );
}

/** Whether the user may take all roles of an invited user away. */
export const mayRemove = (authorization: Authorization, user: User, invited: UserRecord): boolean =>
  rolesOf(invited).every(({ namespace }) => mayManage(authorization, user, 'delete', namespace));

export function whyNotGrant(
  authorization: Authorization,
  inviter: User,
  grant: Grant,
): string | undefined {
  const { role, namespace } = grant;
  const isHeld = clusterRolesOf(grant).every((one) =>
    mayBind(authorization, inviter, namespace, {
      apiGroup: RBAC_GROUP,
      kind: 'ClusterRole',
      name: one,
    }),
  );
  return isHeld
    ? undefined
    : `${inviter.name} may not grant the role ${role} in ${scopeText(namespace)}: that takes its permissions, and the right to create role bindings there`;
}

/** Identifies an inviter by their credential, since different people may hold logins of one user. */
export const holderOf = (inviter: User): string => credentialsOf(inviter)[0] ?? inviter.name;

/** The value of `linkedBy` for this inviter's links. */
export const linkerOf = (authorization: Authorization, inviter: User): string =>
  authorization.mayAll(inviter) ? BY_ADMINISTRATOR : holderOf(inviter);

/** The inviter can use the link themselves, so they must hold every role, and what other bindings give to the name. */
export function whyNotInvite(
  authorization: Authorization,
  objects: Pick<ObjectView, 'list'>,
  inviter: User,
  { name, grants }: { readonly name: string; readonly grants: readonly Grant[] },
): string | undefined {
  for (const grant of grants) {
    const why = whyNotGrant(authorization, inviter, grant);
    if (why !== undefined) return why;
  }
  const hasMore = [...objects.list('ClusterRoleBinding'), ...objects.list('RoleBinding')].some(
    ({ metadata, subjects = [], roleRef }) =>
      subjects.some((one) => one.kind === 'User' && one.name === invitedName(name)) &&
      !mayBind(authorization, inviter, metadata.namespace ?? '', roleRef),
  );
  return hasMore
    ? `a role binding gives ${invitedName(name)} permissions that ${inviter.name} may not grant: choose another name`
    : undefined;
}
