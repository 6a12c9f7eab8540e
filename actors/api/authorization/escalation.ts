// Prevents privilege escalation: users can only grant rights that they have themselves.

import type {
  AggregationRule,
  ClusterRole,
  PolicyRule,
  RoleBinding,
  RoleRef,
} from 'kubernetes-types/rbac/v1.d.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { namesOf, type Exchange } from '../exchange.ts';
import type { User } from '../request/api-request.ts';
import { forbidden, notFound, type Named } from '../status.ts';
import { isMaster, type Authorization } from './authorizer.ts';
import { isMonitor, refuseMonitor } from './monitor-rights.ts';
import { ruleText, uncovered } from './rule-covering.ts';

/** An aggregated ClusterRole may gain any rule, so the user who writes it needs all rights. */
const ANYTHING: readonly PolicyRule[] = [
  { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
  { nonResourceURLs: ['*'], verbs: ['*'] },
];

const RBAC_KINDS = {
  Role: { plural: 'roles', group: 'rbac.authorization.k8s.io' },
  ClusterRole: { plural: 'clusterroles', group: 'rbac.authorization.k8s.io' },
} as const;

/** The most missing rules that one refusal names. */
const NAMED_RULES_LIMIT = 100;

/** The user who writes a role, binding or monitor, and the namespace. */
export interface Granting {
  readonly user: User;
  readonly names: Named;
  readonly namespace: string;
  readonly authorization: Authorization;
}

/** Either the user lacks rights that would be granted, or the role does not exist. */
export type Escalation =
  | { readonly type: 'not-held'; readonly why: string }
  | { readonly type: 'no-role'; readonly role: RoleRef; readonly why: string };

/** Allows a write of `next` over `old`, or throws 403; 404 for a binding to a missing role. */
export function checkEscalation(
  exchange: Exchange,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): void {
  const { user, route, authorization } = exchange;
  const names = namesOf(exchange);
  const found = escalationOf({ user, names, namespace: route.namespace, authorization }, next, old);
  if (found === undefined) return;
  if (found.type === 'not-held') throw forbidden(names, next.metadata?.name ?? '', found.why);
  const { kind, name } = found.role;
  throw notFound({ ...kindOfRole(found.role), kind }, name);
}

/** Returns why writing `next` over `old` would escalate privileges; undefined for kinds that grant nothing. */
export function escalationOf(
  granting: Granting,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
): Escalation | undefined {
  const { user, names, authorization } = granting;
  if (isMaster(user)) return undefined;
  if (isMonitor(`${names.plural}.${names.group}`)) {
    const why = refuseMonitor(authorization.authorize, user, next, old);
    return why === undefined ? undefined : { type: 'not-held', why };
  }
  switch (names.kind) {
    case 'Role':
    case 'ClusterRole':
      return ofRole(granting, next as ClusterRole, old as ClusterRole | undefined);
    case 'RoleBinding':
    case 'ClusterRoleBinding':
      return ofBinding(granting, next as RoleBinding, old as RoleBinding | undefined);
    default:
      return undefined;
  }
}

const aggregates = (rule: AggregationRule | undefined): boolean => rule !== undefined;

function ofRole(
  granting: Granting,
  next: ClusterRole,
  old: ClusterRole | undefined,
): Escalation | undefined {
  const { names, namespace, user, authorization } = granting;
  const grantsNothingNew =
    old !== undefined &&
    sameValue(next.rules, old.rules) &&
    sameValue(next.aggregationRule, old.aggregationRule);
  if (grantsNothingNew) return undefined;
  const { group, plural: resource } = names;
  const name = next.metadata?.name ?? '';
  const asked = { type: 'resource', group, resource, subresource: '', namespace, name } as const;
  if (authorization.authorize(user, { ...asked, verb: 'escalate' }).allowed) return undefined;
  return notHeld(granting, aggregates(next.aggregationRule) ? ANYTHING : (next.rules ?? []));
}

function ofBinding(
  granting: Granting,
  next: RoleBinding,
  old: RoleBinding | undefined,
): Escalation | undefined {
  const { namespace, user, authorization } = granting;
  const isSame =
    old !== undefined &&
    sameValue(next.roleRef, old.roleRef) &&
    sameValue(next.subjects, old.subjects);
  if (isSame) return undefined;
  const { roleRef } = next;
  const { plural: resource, group } = kindOfRole(roleRef);
  const { name } = roleRef;
  const asked = { type: 'resource', group, resource, subresource: '', namespace, name } as const;
  if (authorization.authorize(user, { ...asked, verb: 'bind' }).allowed) return undefined;
  const granted = authorization.roleRules(roleRef, namespace);
  if (granted === undefined) {
    return { type: 'no-role', role: roleRef, why: `there is no ${roleRef.kind} ${name}` };
  }
  return notHeld(granting, granted);
}

const kindOfRole = ({ kind }: RoleRef) =>
  kind === 'Role' ? RBAC_KINDS.Role : RBAC_KINDS.ClusterRole;

function notHeld(
  { user, namespace, authorization }: Granting,
  wanted: readonly PolicyRule[],
): Escalation | undefined {
  const covering = uncovered(authorization.rulesOf(user, namespace), wanted);
  if (covering.type === 'too-many') {
    const why =
      `its rules expand to ${covering.actions} individual permissions, and at most ${covering.limit} can be ` +
      'checked against your own: split it into several roles';
    return { type: 'not-held', why };
  }
  if (covering.missing.length === 0) return undefined;
  const groups = user.groups.map((group) => JSON.stringify(group)).join(' ');
  const rules = covering.missing.slice(0, NAMED_RULES_LIMIT).map(ruleText).join('\n');
  const why =
    `user ${JSON.stringify(user.name)} (groups=[${groups}]) is attempting to grant RBAC permissions ` +
    `not currently held:\n${rules}`;
  return { type: 'not-held', why };
}
