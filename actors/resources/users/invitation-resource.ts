// Invitations as an API resource: they create a user, replace or add a role, and make a single-use link.

import { z } from 'zod';
import { failedWith, ok, type Result } from '../../../runtime/index.ts';
import type { ExtraReply, ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import type { User } from '../../api/request/api-request.ts';
import {
  holderOf,
  linkerOf,
  mayFederate,
  mayRemove,
  whyNotGrant,
  whyNotInvite,
} from '../../api/users/inviter-rights.ts';
import { loginOf, zoneOfUser } from '../../objects/users/credentials.ts';
import { ROLES, USER_NAME, type Grant, invitedName } from '../../objects/users/grants.ts';
import { newLoginToken, withLogin } from '../../objects/users/logins.ts';
import { certificateWarning } from '../../objects/users/published-host.ts';
import { changeRecord } from '../../objects/users/record-changes.ts';
import { hashOf, idOf, userRecords, usersIn } from '../../objects/users/records.ts';
import type { Login, UserRecord, UserRole } from '../../objects/users/records.ts';
import {
  lineageOf,
  ROLES_LIMIT,
  rolesOf,
  rolesOfLogin,
  withRole,
} from '../../objects/users/user-roles.ts';
import { announceUsers } from '../../zone/users/user-mirror.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec } from '../zone-settings.ts';
import { shownRoles, type UserDependencies } from './user-resources.ts';

const USERS_LIMIT = 1_000;
const DEFAULT_TTL_SECONDS = 24 * 3_600;

const forbidden = (why: string): Result<never> => failedWith('forbidden', why);
const invalid = (why: string): Result<never> => failedWith('invalid', why);

const invitationSpec = z.strictObject({
  user: z.string().regex(USER_NAME, 'must be 1 to 63 characters of a-z, 0-9 and ._@-').optional(),
  role: z.enum(ROLES).optional(),
  namespace: z.string().optional(),
  add: z.boolean().optional(),
  ttlSeconds: z.int().min(1).max(2_592_000).optional(),
});

export interface Invitation {
  readonly kind: 'Invitation';
  readonly apiVersion: string;
  readonly metadata: { readonly name: string };
  readonly spec: Grant & { readonly user: string; readonly ttlSeconds: number };
  readonly status: {
    /** Absent if a role was added by somebody who could not grant the user's other roles. */
    readonly link?: string;
    readonly expiresAt?: string;
    readonly roles?: readonly Grant[];
    readonly certificateWarning?: string | undefined;
    readonly endedLogins: number;
    readonly replacedRoles?: readonly Grant[] | undefined;
    readonly loginsWithoutRole?: number | undefined;
    readonly pendingZones: readonly string[];
  };
}

type Invited = z.infer<typeof invitationSpec> & { readonly name: string };

/** What an invitation does to a user. */
interface Plan {
  readonly record: UserRecord;
  /** What the link's login will be limited to. Undefined if the inviter gets no link. */
  readonly link: ReturnType<typeof lineageOf> | undefined;
  /** The record whose roles and logins end. */
  readonly replaced?: UserRecord | undefined;
}

const isSameGrant = (one: UserRecord, other: UserRecord): boolean =>
  one.role === other.role &&
  one.namespaceUid === other.namespaceUid &&
  one.isFederated === other.isFederated &&
  one.addedRoles === undefined;

function roleFor({ objects }: UserDependencies, { role, namespace }: Grant): Result<UserRole> {
  const namespaceUid =
    namespace === '' ? '' : objects.get('Namespace', '', namespace)?.metadata.uid;
  return namespaceUid === undefined
    ? invalid(`there is no namespace ${namespace}: create it first`)
    : ok({ role, namespace, namespaceUid });
}

/** A new role starts a new record, so no earlier login gains by it. */
function planInvitation(
  ports: UserDependencies,
  inviter: User,
  { name, role, namespace = '' }: Invited,
  present: UserRecord | undefined,
): Result<Plan> {
  const { authorization, objects, store, clock } = ports;
  const own = zoneOfUser(inviter) === '' ? loginOf(inviter) : undefined;
  const ownLogin =
    own?.name === name ? present?.logins.find(({ hash }) => idOf(hash) === own.id) : undefined;
  if (role === undefined && ownLogin !== undefined)
    return ok({ record: present!, link: lineageOf(ownLogin) });
  const mayReplace = !!present && mayRemove(authorization, inviter, present);
  if (role === undefined && (!mayReplace || namespace !== ''))
    return invalid(`${name} needs a role: view, edit or admin`);
  const grants = role === undefined ? rolesOf(present!) : [{ role, namespace }];
  const why = whyNotInvite(authorization, objects, inviter, { name, grants });
  if (why !== undefined) return forbidden(why);
  if (present !== undefined && !mayReplace)
    return forbidden(
      `the name ${name} is taken: choose another, or give that user a further role with --add`,
    );
  const link = { linkedBy: linkerOf(authorization, inviter) };
  if (role === undefined && (!present!.isFederated || mayFederate(authorization, inviter)))
    return ok({ record: present!, link });
  if (grants.length > 1)
    return forbidden(`${name} has rights in other zones, which ${inviter.name} may not grant`);
  const granted = roleFor(ports, grants[0]!);
  if (!granted.ok) return granted;
  if (present === undefined && usersIn(store.view).length >= USERS_LIMIT)
    return forbidden(`the zone has ${USERS_LIMIT} users: remove some, or use OIDC`);
  const record: UserRecord = {
    ...granted.value,
    isFederated: mayFederate(authorization, inviter),
    invitedBy: inviter.name,
    createdAtMs: clock.wallMs(),
    logins: [],
  };
  const isSame = present !== undefined && isSameGrant(present, record);
  return ok(isSame ? { record: present, link } : { record, link, replaced: present });
}

/** The inviter gets a link only if they could have granted all of the user's roles. */
function planAddition(
  ports: UserDependencies,
  inviter: User,
  { name, ...grant }: Grant & { readonly name: string },
  present: UserRecord,
): Result<Plan> {
  const { authorization, objects } = ports;
  const why = whyNotGrant(authorization, inviter, grant);
  if (why !== undefined) return forbidden(why);
  if (present.isFederated && !mayFederate(authorization, inviter))
    return forbidden(
      `the roles of ${name} hold in other zones, where ${inviter.name} may not grant rights`,
    );
  const added = roleFor(ports, grant);
  if (!added.ok) return added;
  const held = rolesOf(present).find(({ namespace }) => namespace === grant.namespace);
  if (held !== undefined && held.role !== grant.role) {
    return invalid(
      `${name} has the role ${held.role} in namespace ${held.namespace}: take it away first, with \`skein user remove ${name} -n ${held.namespace}\``,
    );
  }
  if (held === undefined && rolesOf(present).length >= ROLES_LIMIT)
    return invalid(
      `${name} has ${ROLES_LIMIT} roles: use role bindings, or a role in the whole cluster`,
    );
  const record = held === undefined ? withRole(present, added.value, holderOf(inviter)) : present;
  const mayLink =
    mayRemove(authorization, inviter, record) &&
    whyNotInvite(authorization, objects, inviter, { name, grants: rolesOf(record) }) === undefined;
  return ok({ record, link: mayLink ? { linkedBy: linkerOf(authorization, inviter) } : undefined });
}

const countLogins = (logins: readonly Login[]): number =>
  logins.filter(({ type }) => type !== 'invitation').length;

async function invite(ports: UserDependencies, request: ExtraRequest): Promise<Result<ExtraReply>> {
  const { user: inviter } = request;
  const spec = parseSpec(invitationSpec, request);
  if (!spec.ok) return spec;
  const { ttlSeconds = DEFAULT_TTL_SECONDS, user: name = loginOf(inviter)?.name } = spec.value;
  if (name === undefined)
    return refuse('invalid', `name the user to invite: ${inviter.name} has no login to share`);
  const zone = zoneOfUser(inviter);
  if (spec.value.user === undefined && zone !== '')
    return refuse('invalid', `${name} was invited in zone ${zone}: ask that zone for the link`);
  const { add = false, role, namespace = '' } = spec.value;
  const added = add && role !== undefined && namespace !== '' ? { role, namespace } : undefined;
  if (add && added === undefined) return refuse('invalid', 'spec.add needs a role and a namespace');
  const invited = { name: invitedName(name), groups: [] };
  const whyNotWrite =
    role === undefined || role === 'view'
      ? undefined
      : ports.authorization.machines.refuseWriter(invited, namespace);
  if (whyNotWrite !== undefined) return refuse('forbidden', whyNotWrite);
  const token = newLoginToken(ports.random, name);
  const createdAtMs = ports.clock.wallMs();
  const expiresAtMs = createdAtMs + ttlSeconds * 1_000;
  const invitation = { type: 'invitation', hash: hashOf(token), createdAtMs, expiresAtMs } as const;
  let plan!: Plan;
  const change = (present: UserRecord | undefined): Result<UserRecord> => {
    const planned =
      added !== undefined && present !== undefined
        ? planAddition(ports, inviter, { ...added, name }, present)
        : planInvitation(ports, inviter, { ...spec.value, name }, present);
    if (!planned.ok) return planned;
    plan = planned.value;
    return ok(plan.link ? withLogin(plan.record, { ...invitation, ...plan.link }) : plan.record);
  };
  const written = await changeRecord(ports.store, userRecords.at(name), change, request.behalf);
  if (!written.ok) return written;
  const { record, link, replaced } = plan;
  const endedLogins = countLogins(replaced?.logins ?? []);
  const shown = added ?? record;
  return reply({
    kind: 'Invitation',
    apiVersion,
    metadata: { name },
    spec: { user: name, role: shown.role, namespace: shown.namespace, ttlSeconds },
    status: {
      ...(link && {
        link: ports.link({ invite: token.slice(token.indexOf('.') + 1) }),
        expiresAt: timeText(expiresAtMs),
        roles: shownRoles(rolesOfLogin(record, { ...invitation, ...link })),
        certificateWarning: certificateWarning(ports.objects, createdAtMs),
      }),
      endedLogins,
      replacedRoles: replaced && shownRoles(rolesOf(replaced)),
      loginsWithoutRole:
        added && countLogins(record.logins.filter(({ lacks }) => lacks?.includes(namespace))),
      pendingZones: endedLogins > 0 || add ? await announceUsers(ports) : [],
    },
  } satisfies Invitation);
}

export const invitations = (ports: UserDependencies): ExtraResource => ({
  plural: 'invitations',
  singular: 'invitation',
  kind: 'Invitation',
  description:
    'Creates a single-use link in `status.link`, and the user if there is none. Without `spec.role` the user ' +
    'keeps their roles, and another role replaces them and ends their logins. With `spec.add`, the user keeps ' +
    'their roles and logins, and there is a link only for an inviter who could grant all of the roles. Without ' +
    '`spec.user`, the link is for another device of the requesting user.',
  spec: invitationSpec,
  verbs: ['create'],
  handler: (request) => invite(ports, request),
});
