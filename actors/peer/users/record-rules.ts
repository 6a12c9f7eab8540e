// Write rules for the records of users and credentials.

import type { Authorization } from '../../api/authorization/authorizer.ts';
import type { User } from '../../api/request/api-request.ts';
import {
  holderOf,
  mayFederate,
  mayManage,
  mayRemove,
  whyNotGrant,
  whyNotInvite,
} from '../../api/users/inviter-rights.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import { loginOf, zoneOfUser } from '../../objects/users/credentials.ts';
import {
  credentialKey,
  mirrorsPrefix,
  oidcKey,
  userKey,
  userRecords,
} from '../../objects/users/records.ts';
import type { UserRecord } from '../../objects/users/records.ts';
import { rolesOf, withoutRoles, withRole } from '../../objects/users/user-roles.ts';
import type { GuardContext } from '../feature.ts';

const unless = (isSo: boolean): string | undefined =>
  isSo ? undefined : 'the write does not match the request';

/** Whether the write only takes roles away that the user manages. */
function isRoleRemoval(
  authorization: Authorization,
  user: User,
  old: UserRecord,
  next: UserRecord,
): boolean {
  const left = rolesOf(next).map(({ namespace }) => namespace);
  const removed = rolesOf(old)
    .map(({ namespace }) => namespace)
    .filter((namespace) => !left.includes(namespace));
  return (
    removed.every((namespace) => mayManage(authorization, user, 'delete', namespace)) &&
    sameValue(next, withoutRoles(old, removed))
  );
}

/** Whether the write only adds a role that the user may grant, and no link. */
function isRoleAddition(
  authorization: Authorization,
  user: User,
  old: UserRecord,
  next: UserRecord,
): boolean {
  const added = next.addedRoles?.at(-1);
  return (
    added !== undefined &&
    sameValue(next, withRole(old, added, holderOf(user))) &&
    whyNotGrant(authorization, user, added) === undefined
  );
}

/** Peers sign users in and out, and renew their logins. Only users grant roles and remove users. */
const userRule = ({ authorization }: GuardContext): RecordRule => ({
  prefix: userKey(''),
  refuse: ({ key, before, value, isPinned }, { behalf, view }) => {
    const name = key.slice(userKey('').length);
    const old = before && userRecords.decode(before);
    const next = value === undefined ? undefined : userRecords.parse(value);
    if (value !== undefined && next === undefined) return 'the value is not a valid user';
    const isSameGrant = !!old && sameValue({ ...old, logins: [] }, { ...next, logins: [] });
    if (!isPinned || behalf?.type !== 'user') return unless(isPinned && !behalf && isSameGrant);
    const { user, action } = behalf;
    if (action.resource === 'users' && old !== undefined && next !== undefined)
      return unless(isRoleRemoval(authorization, user, old, next));
    if (action.resource !== (next === undefined ? 'users' : 'invitations')) return unless(false);
    if (isSameGrant && zoneOfUser(user) === '' && loginOf(user)?.name === name) return undefined;
    const isAddition = !!old && !!next && isRoleAddition(authorization, user, old, next);
    if (old !== undefined && !isAddition && !mayRemove(authorization, user, old))
      return `${user.name} may not manage the user ${name}`;
    if (next?.isFederated === true && !mayFederate(authorization, user))
      return `${user.name} may not grant rights in other zones`;
    if (next === undefined || isAddition) return undefined;
    return whyNotInvite(authorization, view, user, { name, grants: rolesOf(next) });
  },
});

/** Peers list credentials, and users revoke them. */
const credentialRule: RecordRule = {
  prefix: credentialKey(''),
  refuse: ({ before, value, isPinned }, { behalf }) => {
    const isRevocation =
      behalf?.type === 'user' &&
      behalf.action.verb === 'delete' &&
      ['bearertokens', 'clientcertificates'].includes(behalf.action.resource);
    return unless(isPinned && value !== undefined && (before ? isRevocation : !behalf));
  },
};

export const userRules = (guard: GuardContext): readonly RecordRule[] => [
  userRule(guard),
  credentialRule,
  { prefix: mirrorsPrefix, refuse: (_record, { behalf }) => unless(behalf === undefined) },
  {
    prefix: oidcKey,
    refuse: (_record, { behalf }) =>
      unless(behalf?.type === 'user' && behalf.action.resource === 'authenticationconfigurations'),
  },
];
