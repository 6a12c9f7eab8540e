// Authorizes invited users by the role in their groups.
//
// In another zone, a user gets what both their role and the administrators of their own zone may do there. A zone
// therefore gains nothing by inviting somebody.

import type { PolicyRule } from 'kubernetes-types/rbac/v1.d.ts';
import { RBAC_GROUP } from '../../kinds/rbac/role.ts';
import { administratorsOf } from '../../objects/federation/zone-administrators.ts';
import { zoneOfUser } from '../../objects/users/credentials.ts';
import { clusterRolesOf, FEDERATED_GROUP, grantIn, groupOf } from '../../objects/users/grants.ts';
import type { Attributes, Decision } from '../authorization/attributes.ts';
import type { HeldRole, RbacIndex } from '../authorization/rbac-index.ts';
import { uncovered } from '../authorization/rule-covering.ts';
import { ruleAllows } from '../authorization/rule-matching.ts';
import type { User } from '../request/api-request.ts';

function* rolesOfGroups(
  index: RbacIndex,
  groups: readonly string[],
  namespace: string,
): Generator<HeldRole> {
  for (const group of groups) {
    const grant = grantIn(group);
    if (grant === undefined || (grant.namespace !== '' && grant.namespace !== namespace)) continue;
    for (const name of clusterRolesOf(grant)) {
      const rules = index.rulesOf({ apiGroup: RBAC_GROUP, kind: 'ClusterRole', name }, '') ?? [];
      yield { rules, because: () => `ClusterRole "${name}" of Group "${groupOf(grant)}"` };
    }
  }
}

/** Adds the roles of this zone's invited users. */
export const withInvitedUsers = (index: RbacIndex): RbacIndex => ({
  ...index,
  rolesOf: function* (user, namespace) {
    yield* index.rolesOf(user, namespace);
    yield* rolesOfGroups(index, user.groups, namespace);
  },
});

/** The rules of a remote user's role, and those of their zone's administrators. Undefined for other users. */
function remoteRules(
  index: RbacIndex,
  user: User,
  namespace: string,
): Record<'own' | 'ceiling', readonly PolicyRule[]> | undefined {
  const zone = zoneOfUser(user);
  const prefix = `zone:${zone}:`;
  if (zone === '' || !user.groups.includes(`${prefix}${FEDERATED_GROUP}`)) return undefined;
  const groups = user.groups.flatMap((one) =>
    one.startsWith(prefix) ? one.slice(prefix.length) : [],
  );
  const administrator = { name: user.name, groups: [administratorsOf(zone)] };
  return {
    own: [...rolesOfGroups(index, groups, namespace)].flatMap(({ rules }) => rules),
    ceiling: [...index.rolesOf(administrator, namespace)].flatMap(({ rules }) => rules),
  };
}

/** The group of the administrators of the user's zone, if the user is one of them and that is another zone. */
export function remoteAdministratorsOf({ groups }: Pick<User, 'groups'>): string | undefined {
  const zones = groups.flatMap((group) => /^zone:([^:]+):/.exec(group)?.[1] ?? []);
  const invited = [FEDERATED_GROUP, groupOf({ role: 'admin', namespace: '' })];
  const administered = zones.find(
    (zone) =>
      groups.includes(administratorsOf(zone)) ||
      invited.every((group) => groups.includes(`zone:${zone}:${group}`)),
  );
  return administered && administratorsOf(administered);
}

/** Undefined unless the role of another zone's user allows the request. */
export function byRemoteRole(
  index: RbacIndex,
  user: User,
  asked: Attributes,
): Decision | undefined {
  const rules = remoteRules(index, user, asked.type === 'resource' ? asked.namespace : '');
  const allows = (rule: PolicyRule): boolean => ruleAllows(rule, asked);
  if (rules === undefined || !rules.own.some(allows) || !rules.ceiling.some(allows))
    return undefined;
  return { allowed: true, reason: `allowed by the user's role in zone ${zoneOfUser(user)}` };
}

/** The rules that a remote user holds by their role: those of either side that the other side covers. */
export function remoteRoleRules(
  index: RbacIndex,
  user: User,
  namespace: string,
): readonly PolicyRule[] {
  const { own = [], ceiling = [] } = remoteRules(index, user, namespace) ?? {};
  const coveredBy = (held: readonly PolicyRule[]) => (rule: PolicyRule) => {
    const covering = uncovered(held, [rule]);
    return covering.type !== 'too-many' && covering.missing.length === 0;
  };
  return [...own.filter(coveredBy(ceiling)), ...ceiling.filter(coveredBy(own))];
}
