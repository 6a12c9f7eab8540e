// Impersonation: checks that a user may act as another user, and continues the request as the impersonated user.

import { accountGroups } from '../accounts/account-review.ts';
import { badRequest } from '../status.ts';
import type { ApiRequest, User } from '../request/api-request.ts';
import type { Authorizer, ResourceAttributes } from './attributes.ts';
import { mayNot } from './refusal.ts';

const USER = 'impersonate-user';
const UID = 'impersonate-uid';
const GROUP = 'impersonate-group';
const PREFIX = 'impersonate-';
const EXTRA = 'impersonate-extra-';
const ACCOUNT = /^system:serviceaccount:([^:]+):([^:]+)$/;
const ANONYMOUS = 'system:anonymous';

/** The most groups in one request, as each needs an authorization check. */
const GROUPS_LIMIT = 64;

const IMPERSONATION = {
  type: 'resource',
  verb: 'impersonate',
  group: '',
  subresource: '',
  namespace: '',
  name: '',
} as const;

const listed = (value: string | undefined): readonly string[] =>
  (value ?? '')
    .split(',')
    .map((one) => one.trim())
    .filter((one) => one !== '');

function groupsOf(name: string, given: readonly string[]): readonly string[] {
  if (name === ANONYMOUS) return [...new Set([...given, 'system:unauthenticated'])];
  const [, namespace] = ACCOUNT.exec(name) ?? [];
  const own = namespace === undefined || given.length > 0 ? [] : accountGroups(namespace);
  return [...new Set([...given, ...own, 'system:authenticated'])];
}

/** Extra keys may contain slashes and other characters that header names may not, so they arrive percent-encoded. */
function extraKey(header: string): string {
  try {
    return decodeURIComponent(header.slice(EXTRA.length));
  } catch {
    throw badRequest(`the name of the header ${header} is not valid percent-encoding`);
  }
}

/** The impersonated user. Throws 400 for invalid headers, and 403. */
export function impersonated(
  { headers }: Pick<ApiRequest, 'headers'>,
  user: User,
  authorize: Authorizer,
): User {
  const names = Object.keys(headers).filter((name) => name.startsWith(PREFIX));
  if (names.length === 0) return user;
  const name = headers[USER] ?? '';
  if (name === '') throw badRequest(`${names.join(', ')} without Impersonate-User: specify a user`);
  const unknown = names.find((one) => ![USER, UID, GROUP].includes(one) && !one.startsWith(EXTRA));
  if (unknown !== undefined)
    throw badRequest(`${unknown} is not a known impersonation header: omit it`);
  const extra = names
    .filter((one) => one.startsWith(EXTRA))
    .map((one) => [extraKey(one), listed(headers[one])] as const);
  const groups = listed(headers[GROUP]);
  if (groups.length > GROUPS_LIMIT) {
    throw badRequest(`${groups.length} groups are impersonated; ${GROUPS_LIMIT} are allowed`);
  }
  const uid = headers[UID];
  const [, namespace, account] = ACCOUNT.exec(name) ?? [];
  const check = (what: Partial<ResourceAttributes> & { readonly resource: string }): void => {
    const asked: ResourceAttributes = { ...IMPERSONATION, ...what };
    const { allowed, reason } = authorize(user, asked);
    if (!allowed) throw mayNot(user, asked, reason);
  };
  if (account === undefined) check({ resource: 'users', name });
  else check({ resource: 'serviceaccounts', namespace: namespace ?? '', name: account });
  for (const group of groups) check({ resource: 'groups', name: group });
  if (uid !== undefined) check({ group: 'authentication.k8s.io', resource: 'uids', name: uid });
  for (const [key, values] of extra) {
    const field = { group: 'authentication.k8s.io', resource: 'userextras', subresource: key };
    for (const value of values) check({ ...field, name: value });
  }
  return {
    name,
    groups: groupsOf(name, groups),
    ...(uid === undefined ? {} : { uid }),
    ...(extra.length === 0 ? {} : { extra: Object.fromEntries(extra) }),
  };
}
