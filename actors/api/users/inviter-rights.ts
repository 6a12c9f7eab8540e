// Who may invite, list and remove a user: whoever could create the role bindings that the user's role stands for.

import type { RoleBinding } from 'kubernetes-types/rbac/v1.d.ts';
import { RBAC_GROUP } from '../../kinds/rbac/role.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { clusterRolesOf, FEDERATED_GROUP, invitedName } from '../../objects/users/grants.ts';
import type { Grant } from '../../objects/users/grants.ts';
import { isMaster, type Authorization } from '../authorization/authorizer.ts';
import { escalationOf } from '../authorization/escalation.ts';
import type { User } from '../request/api-request.ts';

const scopeText = (namespace: string): string =>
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

/** Only users who have rights in other zones pass them on. */
export const mayFederate = (user: User): boolean =>
  isMaster(user) || user.groups.includes(FEDERATED_GROUP);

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

/** The inviter can use the link themselves, so they must also hold what other bindings give to the name. */
export function whyNotInvite(
  authorization: Authorization,
  objects: Pick<ObjectView, 'list'>,
  inviter: User,
  { name, ...grant }: Grant & { readonly name: string },
): string | undefined {
  const { role, namespace } = grant;
  const isHeld = clusterRolesOf(grant).every((one) =>
    mayBind(authorization, inviter, namespace, {
      apiGroup: RBAC_GROUP,
      kind: 'ClusterRole',
      name: one,
    }),
  );
  if (!isHeld) {
    return `${inviter.name} may not grant the role ${role} in ${scopeText(namespace)}: that takes its permissions, and the right to create role bindings there`;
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
