// Authorizes requests: health checks for all, everything for system:masters, then the node authorizer and RBAC.

import type { PolicyRule } from 'kubernetes-types/rbac/v1.d.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { SKEIN_GROUP } from '../../kinds/skein/placement.ts';
import type { User } from '../request/api-request.ts';
import {
  byRemoteRole,
  remoteAdministratorsOf,
  remoteRoleRules,
  withInvitedUsers,
} from '../users/invited-roles.ts';
import type { Attributes, Authorizer, Decision } from './attributes.ts';
import { authorizeNode, nodeOf } from './node-authorizer.ts';
import { createRbacIndex, type RbacIndex } from './rbac-index.ts';
import { ruleAllows } from './rule-matching.ts';
import type { ServedKinds } from '../../kinds/served-kinds.ts';
import { isOptionalKind } from '../../objects/federation/mirrored-kinds.ts';
import {
  ADMINISTRATORS_BINDING,
  isBoundAdministrator,
} from '../../objects/federation/zone-administrators.ts';
import { TRASH_SETTINGS } from '../../objects/storage/trash-settings.ts';
import { DELETED_VOLUMES, VOLUME_UNDELETIONS } from '../../objects/storage/volume-trash.ts';
import { createMachineGuard, type MachineGuard } from './machine-guard.ts';
import { isGuardedWrite } from '../../admission/machine-access/trusted-writers.ts';

const MASTERS = 'system:masters';

/**
 * Members of system:masters may do everything regardless of roles, so that a zone without valid roles can be repaired.
 */
export const isMaster = ({ groups }: User): boolean => groups.includes(MASTERS);

/** Anybody may read the health endpoints, since load balancers probe them before any roles exist. */
const HEALTH = /^\/(healthz|livez|readyz)(\/|$)/;

const TRASH_RESOURCES: readonly string[] = [DELETED_VOLUMES, VOLUME_UNDELETIONS];

/**
 * These resources give access to the cluster's keys, decide who is who, or write a machine's files as root, even through
 * links that a pod has created, and so grant every other right. Those of the trash hand out or erase the data of any
 * namespace. Only administrators, who have all rights already, may use them, whatever roles say.
 */
const KEYS_TO_ALL: ReadonlySet<string> = new Set([
  'backups',
  'backupschedules',
  'volumedata',
  ...TRASH_RESOURCES,
  TRASH_SETTINGS,
  'authenticationconfigurations',
]);

const isKeyToAll = (asked: Attributes): boolean =>
  asked.type === 'resource' && asked.group === SKEIN_GROUP && KEYS_TO_ALL.has(asked.resource);

/**
 * The administrators of another zone get only the copies of namespaces that they managed. The handlers check that,
 * because a namespace and its RoleBinding may be deleted before its copies.
 */
const isTrashOfOtherZone = (user: User, asked: Attributes): boolean =>
  asked.type === 'resource' &&
  TRASH_RESOURCES.includes(asked.resource) &&
  remoteAdministratorsOf(user) !== undefined;

const ADMINISTRATORS_ONLY = 'this requires an administrator with full cluster rights';

const ALL_RULES: readonly PolicyRule[] = [
  { apiGroups: ['*'], resources: ['*'], verbs: ['*'] },
  { nonResourceURLs: ['*'], verbs: ['*'] },
];

/** Only a rule for all verbs, groups and resources allows this. */
const EVERYTHING: Attributes = {
  type: 'resource',
  verb: '*',
  group: '*',
  resource: '*',
  subresource: '',
  namespace: '',
  name: '',
};

export interface Authorization {
  readonly authorize: Authorizer;
  /** Whether the user may do everything, as an administrator. */
  readonly mayAll: (user: User) => boolean;
  /** All rules of the user in this namespace, including cluster-wide ones. */
  readonly rulesOf: (user: User, namespace: string) => readonly PolicyRule[];
  readonly roleRules: RbacIndex['rulesOf'];
  readonly machines: MachineGuard;
}

const byRoles = (index: RbacIndex, user: User, asked: Attributes): Decision => {
  const namespace = asked.type === 'resource' ? asked.namespace : '';
  for (const { rules, because } of index.rolesOf(user, namespace)) {
    if (rules.some((rule) => ruleAllows(rule, asked))) {
      return { allowed: true, reason: `RBAC: allowed by ${because()}` };
    }
  }
  return byRemoteRole(index, user, asked) ?? { allowed: false, reason: '' };
};

const optionalRules = ({ ids, stored }: ServedKinds): readonly PolicyRule[] =>
  ids.filter(isOptionalKind).flatMap((kind) => {
    const { group, plural, namespaced } = stored(kind)!.names;
    const resources = [plural, `${plural}/status`, `${plural}/scale`];
    return namespaced ? [{ apiGroups: [group], resources, verbs: ['*'] }] : [];
  });

/**
 * What the administrators of other zones may do in a spread namespace, beyond what RBAC gives them.
 *
 * The role `admin` covers neither endpoints nor custom resources, so a chart with those could be installed only in one
 * zone.
 */
function withZoneAdministrators(
  index: RbacIndex,
  view: Pick<ObjectView, 'get' | 'kinds'>,
): RbacIndex {
  return {
    ...index,
    rolesOf: function* (user, namespace) {
      yield* index.rolesOf(user, namespace);
      if (!user.name.startsWith('zone:') || !isBoundAdministrator(view, namespace, user)) return;
      yield {
        rules: optionalRules(view.kinds()),
        because: () => `RoleBinding "${ADMINISTRATORS_BINDING}/${namespace}"`,
      };
    },
  };
}

/** `guardsMachines` is false until an upgraded zone has recorded who writes in its privileged namespaces. */
export function createAuthorization(
  view: Pick<ObjectView, 'get' | 'list' | 'watch' | 'podsOnNode' | 'kinds'>,
  guardsMachines = (): boolean => true,
): Authorization {
  const index = withInvitedUsers(withZoneAdministrators(createRbacIndex(view), view));
  const machines = createMachineGuard(view, index.rulesOf);
  const refuseForMachines = (user: User, asked: Attributes): Decision | undefined => {
    if (asked.type !== 'resource' || !isGuardedWrite(asked.verb, asked.resource, asked.subresource))
      return undefined;
    if (!guardsMachines() || byRoles(index, user, EVERYTHING).allowed) return undefined;
    const reason = machines.refuseWriter(user, asked.namespace);
    return reason === undefined ? undefined : { allowed: false, reason };
  };
  const authorize: Authorizer = (user, asked) => {
    const isHealth = asked.type === 'path' && asked.verb === 'get' && HEALTH.test(asked.path);
    if (isHealth || isMaster(user)) return { allowed: true, reason: '' };
    const node = nodeOf(user);
    const asNode = node === undefined ? undefined : authorizeNode(view, node, asked);
    if (asNode?.allowed === true) return asNode;
    if (isKeyToAll(asked)) {
      if (isTrashOfOtherZone(user, asked)) return { allowed: true, reason: '' };
      const whole = byRoles(index, user, EVERYTHING);
      return whole.allowed ? whole : { allowed: false, reason: ADMINISTRATORS_ONLY };
    }
    const decided = byRoles(index, user, asked);
    return decided.allowed ? (refuseForMachines(user, asked) ?? decided) : (asNode ?? decided);
  };
  return {
    authorize,
    mayAll: (user) => authorize(user, EVERYTHING).allowed,
    rulesOf: (user, namespace) =>
      isMaster(user)
        ? ALL_RULES
        : [
            ...[...index.rolesOf(user, namespace)].flatMap(({ rules }) => rules),
            ...remoteRoleRules(index, user, namespace),
          ],
    roleRules: index.rulesOf,
    machines,
  };
}
