// Write rules for the records of users and credentials.

import { mayFederate, mayManage, whyNotInvite } from '../../api/users/inviter-rights.ts';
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
import type { GuardContext } from '../feature.ts';

const unless = (isSo: boolean): string | undefined =>
  isSo ? undefined : 'the write does not match the request';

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
    if (action.resource !== (next === undefined ? 'users' : 'invitations')) return unless(false);
    if (isSameGrant && zoneOfUser(user) === '' && loginOf(user)?.name === name) return undefined;
    if (old !== undefined && !mayManage(authorization, user, 'delete', old.namespace))
      return `${user.name} may not manage the user ${name}`;
    if (next?.isFederated === true && !mayFederate(user))
      return `${user.name} may not grant rights in other zones`;
    return next && whyNotInvite(authorization, view, user, { ...next, name });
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
