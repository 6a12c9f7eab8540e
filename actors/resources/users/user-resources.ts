// Invited users as API resources: invitations, the logins for which they are exchanged, and the users themselves.

import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { failed, ok, SkeinError, type Random, type Result } from '../../../runtime/index.ts';
import type { Authorization } from '../../api/authorization/authorizer.ts';
import type { ExtraReply, ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { mayFederate, mayManage, whyNotInvite } from '../../api/users/inviter-rights.ts';
import { describeCertificate, loginOf, zoneOfUser } from '../../objects/users/credentials.ts';
import { ROLES, USER_NAME } from '../../objects/users/grants.ts';
import {
  LOGIN_IDLE_MS,
  newLoginToken,
  withLogin,
  withoutLogin,
} from '../../objects/users/logins.ts';
import { CATCH_UP_TIMEOUT_MS, changeRecord } from '../../objects/users/record-changes.ts';
import {
  hashOf,
  idOf,
  otherZones,
  userIn,
  userRecords,
  usersIn,
} from '../../objects/users/records.ts';
import type { Login, UserRecord } from '../../objects/users/records.ts';
import { announceUsers } from '../../zone/users/user-mirror.ts';
import type { UpkeepDependencies } from '../../zone/users/user-upkeep.ts';
import { apiVersion, refuse, reply, timeText } from '../extra-replies.ts';
import { parseSpec } from '../zone-settings.ts';

const USERS_LIMIT = 1_000;
const DEFAULT_TTL_SECONDS = 24 * 3_600;

export interface UserDependencies extends UpkeepDependencies {
  readonly authorization: Authorization;
  readonly random: Random;
  /** The dashboard's URL, with these fields in its fragment. */
  readonly link: (fields: Readonly<Record<string, string>>) => string;
  /** What a kubeconfig needs to know about the peers and zones. */
  readonly endpoints: () => object;
}

type Reply = Promise<Result<ExtraReply>>;

const forbidden = (why: string): Result<never> => failed(new SkeinError('forbidden', why));

const invitationSpec = z.strictObject({
  user: z.string().regex(USER_NAME, 'must be 1 to 63 characters of a-z, 0-9 and ._@-').optional(),
  role: z.enum(ROLES).optional(),
  namespace: z.string().optional(),
  ttlSeconds: z.int().min(1).max(2_592_000).optional(),
});
type InvitationSpec = z.infer<typeof invitationSpec>;

const isSameGrant = (one: UserRecord, other: UserRecord): boolean =>
  one.role === other.role &&
  one.namespaceUid === other.namespaceUid &&
  one.isFederated === other.isFederated;

/** The record to which the invitation is added. A new role starts a new record, so no earlier login gains by it. */
function invitedRecord(
  { authorization, objects, store, clock }: UserDependencies,
  { user: inviter }: ExtraRequest,
  { name, role, namespace = '' }: InvitationSpec & { readonly name: string },
  present: UserRecord | undefined,
): Result<UserRecord> {
  const isOwn = zoneOfUser(inviter) === '' && loginOf(inviter)?.name === name;
  if (role === undefined && present !== undefined && isOwn) return ok(present);
  const mayReplace = !!present && mayManage(authorization, inviter, 'delete', present.namespace);
  if (role === undefined && (!mayReplace || namespace !== ''))
    return failed(new SkeinError('invalid', `${name} needs a role: view, edit or admin`));
  const grant = role === undefined ? present! : { role, namespace };
  const why = whyNotInvite(authorization, objects, inviter, { ...grant, name });
  if (why !== undefined) return forbidden(why);
  if (present !== undefined && !mayReplace)
    return forbidden(`the name ${name} is taken: choose another`);
  if (role === undefined && (!present!.isFederated || mayFederate(inviter))) return ok(present!);
  const scope = objects.get('Namespace', '', grant.namespace)?.metadata.uid;
  if (grant.namespace !== '' && scope === undefined)
    return failed(new SkeinError('invalid', `there is no namespace ${namespace}: create it first`));
  if (present === undefined && usersIn(store.view).length >= USERS_LIMIT)
    return forbidden(`the zone has ${USERS_LIMIT} users: remove some, or use OIDC`);
  const next: UserRecord = {
    role: grant.role,
    namespace: grant.namespace,
    namespaceUid: scope ?? '',
    isFederated: mayFederate(inviter),
    invitedBy: inviter.name,
    createdAtMs: clock.wallMs(),
    logins: [],
  };
  return ok(present !== undefined && isSameGrant(present, next) ? present : next);
}

async function invite(ports: UserDependencies, request: ExtraRequest): Reply {
  const spec = parseSpec(invitationSpec, request);
  if (!spec.ok) return spec;
  const { ttlSeconds = DEFAULT_TTL_SECONDS, user: name = loginOf(request.user)?.name } = spec.value;
  if (name === undefined)
    return refuse('invalid', `name the user to invite: ${request.user.name} has no login to share`);
  const zone = zoneOfUser(request.user);
  if (spec.value.user === undefined && zone !== '')
    return refuse('invalid', `${name} was invited in zone ${zone}: ask that zone for the link`);
  const token = newLoginToken(ports.random, name);
  const createdAtMs = ports.clock.wallMs();
  const expiresAtMs = createdAtMs + ttlSeconds * 1_000;
  let endedLogins = 0;
  const change = (present: UserRecord | undefined): Result<UserRecord> => {
    const next = invitedRecord(ports, request, { ...spec.value, name }, present);
    if (!next.ok) return next;
    const ended = next.value === present ? [] : (present?.logins ?? []);
    endedLogins = ended.filter(({ type }) => type !== 'invitation').length;
    const hash = hashOf(token);
    return ok(withLogin(next.value, { type: 'invitation', hash, createdAtMs, expiresAtMs }));
  };
  const written = await changeRecord(ports.store, userRecords.at(name), change, request.behalf);
  if (!written.ok) return written;
  const { role, namespace } = written.value!;
  return reply({
    kind: 'Invitation',
    apiVersion,
    metadata: { name },
    spec: { user: name, role, namespace, ttlSeconds },
    status: {
      link: ports.link({ invite: token.slice(token.indexOf('.') + 1) }),
      expiresAt: timeText(expiresAtMs),
      endedLogins,
      pendingZones: endedLogins > 0 ? await announceUsers(ports) : [],
    },
  });
}

export const invitations = (ports: UserDependencies): ExtraResource => ({
  plural: 'invitations',
  singular: 'invitation',
  kind: 'Invitation',
  description:
    'Creates a single-use link in `status.link`, and the user if there is none. Without `spec.role` the user ' +
    'keeps their role, and another role ends their logins. Without `spec.user`, the link is for another device ' +
    'of the requesting user.',
  spec: invitationSpec,
  verbs: ['create'],
  handler: (request) => invite(ports, request),
});

const loginSpec = z.strictObject({
  certificate: z.string().max(8_192).optional(),
  dryRun: z.boolean().optional(),
});

function certificateHash(pem: string): string | undefined {
  try {
    return describeCertificate(new X509Certificate(pem)).hash;
  } catch {
    return undefined;
  }
}

async function signIn(ports: UserDependencies, request: ExtraRequest): Reply {
  const spec = parseSpec(loginSpec, request);
  if (!spec.ok) return spec;
  const { name = '', id = '' } = loginOf(request.user) ?? {};
  const { certificate, dryRun = false } = spec.value;
  const token = newLoginToken(ports.random, name);
  const hash = certificate === undefined ? hashOf(token) : certificateHash(certificate);
  if (hash === undefined) return refuse('invalid', 'spec.certificate is not a certificate in PEM');
  const createdAtMs = ports.clock.wallMs();
  const type = certificate === undefined ? 'browser' : 'terminal';
  const login: Login = { type, hash, createdAtMs, expiresAtMs: createdAtMs + LOGIN_IDLE_MS };
  const written = await changeRecord<UserRecord>(ports.store, userRecords.at(name), (present) =>
    present?.logins.some((one) => one.type === 'invitation' && idOf(one.hash) === id) === true
      ? ok(dryRun ? present : withLogin(withoutLogin(present, id), login))
      : failed(new SkeinError('unauthorized', 'signing in takes an unused link: ask for one')),
  );
  if (!written.ok) return written;
  const { role, namespace } = written.value!;
  if (!dryRun) await announceUsers(ports);
  const access = certificate === undefined && !dryRun ? { token } : {};
  const status = { user: name, role, namespace, ...access, ...ports.endpoints() };
  return reply({ kind: 'Login', apiVersion, metadata: { name: idOf(hash) }, status });
}

async function signOut(ports: UserDependencies, { user, name }: ExtraRequest): Reply {
  const login = loginOf(user);
  if (name !== 'current' || login === undefined)
    return refuse('not-found', 'only an invited user has a login, and its name is `current`');
  if (zoneOfUser(user) !== '')
    return refuse('invalid', `this login belongs to zone ${zoneOfUser(user)}: sign out there`);
  const written = await changeRecord<UserRecord>(
    ports.store,
    userRecords.at(login.name),
    (present) => ok(present && withoutLogin(present, login.id)),
  );
  if (!written.ok) return written;
  const status = { pendingZones: await announceUsers(ports) };
  return reply({ kind: 'Login', apiVersion, metadata: { name: login.id }, status });
}

export const logins = (ports: UserDependencies): ExtraResource => ({
  plural: 'logins',
  singular: 'login',
  kind: 'Login',
  description:
    'A create, with an invitation as its bearer token, exchanges that invitation for `status.token`, or makes ' +
    'the self-signed `spec.certificate` valid instead. A dry run keeps the invitation. Deleting the login `current` signs out.',
  spec: loginSpec,
  verbs: ['create', 'delete'],
  handler: (request) => (request.verb === 'create' ? signIn : signOut)(ports, request),
});

function userObject(name: string, zone: string, record: UserRecord, nowMs: number) {
  const { role, namespace, invitedBy, createdAtMs } = record;
  const valid = record.logins.filter(({ expiresAtMs }) => expiresAtMs > nowMs);
  const isActive = valid.some(({ type }) => type !== 'invitation');
  return {
    kind: 'User',
    apiVersion,
    metadata: { name, creationTimestamp: timeText(createdAtMs) },
    spec: { role, namespace, ...(zone !== '' && { zone }) },
    status: {
      state: isActive ? 'active' : valid.length > 0 ? 'invited' : 'signed out',
      invitedBy,
      logins: valid.map((login) => ({
        type: login.type,
        createdAt: timeText(login.createdAtMs),
        expiresAt: timeText(login.expiresAtMs),
      })),
    },
  };
}

async function listUsers(
  { store, authorization, clock }: UserDependencies,
  { user }: ExtraRequest,
): Reply {
  await store.barrier(CATCH_UP_TIMEOUT_MS);
  const items = ['', ...otherZones(store.view)].flatMap((zone) =>
    usersIn(store.view, zone)
      .filter(([, { namespace }]) => mayManage(authorization, user, 'list', namespace))
      .map(([name, record]) => userObject(name, zone, record, clock.wallMs())),
  );
  return reply({ kind: 'UserList', apiVersion, metadata: {}, items });
}

async function removeUser(ports: UserDependencies, { user, name, behalf }: ExtraRequest): Reply {
  const { store, authorization } = ports;
  const isManaged = (record: UserRecord | undefined): boolean =>
    record !== undefined && mayManage(authorization, user, 'delete', record.namespace);
  const change = (present: UserRecord | undefined): Result<undefined> => {
    if (isManaged(present)) return ok(undefined);
    const zone = otherZones(store.view).find((one) => isManaged(userIn(store.view, name, one)));
    const why =
      zone === undefined
        ? `there is no user ${name} that you may remove: \`skein user list\` shows them`
        : `${name} was invited in zone ${zone}: remove them with --zone ${zone}`;
    return failed(new SkeinError('not-found', why));
  };
  const written = await changeRecord<UserRecord>(store, userRecords.at(name), change, behalf);
  if (!written.ok) return written;
  const status = { pendingZones: await announceUsers(ports) };
  return reply({ kind: 'User', apiVersion, metadata: { name }, status });
}

export const users = (ports: UserDependencies): ExtraResource => ({
  plural: 'users',
  singular: 'user',
  kind: 'User',
  description:
    'The invited users of all zones whose role bindings the requesting user could list. A delete ends all ' +
    'logins of a user, and `status.pendingZones` names the zones that have not learnt of it yet.',
  verbs: ['list', 'delete'],
  handler: (request) => (request.verb === 'list' ? listUsers : removeUser)(ports, request),
});
