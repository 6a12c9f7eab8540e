// The role of an invited user as groups, which travel with a request to the leader and to other zones. Pure.
//
//   system:skein:view          a role in the whole zone
//   system:skein:edit:shop     a role in one namespace
//   system:skein:federated     the role holds in other zones too

export const ROLES = ['view', 'edit', 'admin'] as const;

export interface Grant {
  readonly role: (typeof ROLES)[number];
  /** Empty for the whole zone. */
  readonly namespace: string;
}

export const GRANT_PREFIX = 'system:skein:';
export const FEDERATED_GROUP = `${GRANT_PREFIX}federated`;
/** The ClusterRole with what `view` lacks for a look at the whole zone. */
export const CLUSTER_VIEWER = 'skein:cluster-viewer';

export const USER_NAME = /^[a-z0-9][a-z0-9._@-]{0,62}$/;

/** The prefix keeps an inviter from taking the name of a certificate's or an identity provider's user. */
export const invitedName = (name: string): string => `user:${name}`;

export const groupOf = ({ role, namespace }: Grant): string =>
  `${GRANT_PREFIX}${role}${namespace === '' ? '' : `:${namespace}`}`;

/** Reverses `groupOf`; undefined for any other group. */
export function grantIn(group: string): Grant | undefined {
  if (!group.startsWith(GRANT_PREFIX)) return undefined;
  const [name, namespace = '', ...more] = group.slice(GRANT_PREFIX.length).split(':');
  const role = ROLES.find((one) => one === name);
  return role === undefined || more.length > 0 ? undefined : { role, namespace };
}

/** The ClusterRoles that a grant binds. */
export function clusterRolesOf({ role, namespace }: Grant): readonly string[] {
  if (namespace !== '') return [role];
  return role === 'admin' ? ['cluster-admin'] : [role, CLUSTER_VIEWER];
}
