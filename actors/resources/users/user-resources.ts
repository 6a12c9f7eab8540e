// Invited users as API resources: the logins for which invitations are exchanged, and the users themselves.

import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import {
  failed,
  ok,
  orUndefined,
  SkeinError,
  type Random,
  type Result,
} from '../../../runtime/index.ts';
import type { Authorization } from '../../api/authorization/authorizer.ts';
import type { ExtraReply, ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { mayManage, mayRemove } from '../../api/users/inviter-rights.ts';
import { describeCertificate, loginOf, zoneOfUser } from '../../objects/users/credentials.ts';
import type { Grant } from '../../objects/users/grants.ts';
import { lineageOf, rolesOf, rolesOfLogin, withoutRoles } from '../../objects/users/user-roles.ts';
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
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';
import { parseSpec } from '../zone-settings.ts';
import type { ZoneDirectory } from './zone-directory.ts';

export interface UserDependencies extends UpkeepDependencies {
  readonly authorization: Authorization;
  readonly random: Random;
  /** This peer's id. */
  readonly self: string;
  /** The dashboard's URL, with these fields in its fragment. */
  readonly link: (fields: Readonly<Record<string, string>>) => string;
  /** What a kubeconfig needs to know about the peers and zones. */
  readonly endpoints: () => Pick<LoginStatus, 'peers' | 'zones'>;
  readonly directory: () => ZoneDirectory;
}

/** The status of the login `current`. */
export interface CurrentLogin extends ZoneDirectory {
  /** The invited user's name; absent for other credentials. */
  readonly user?: string | undefined;
  /** The zone that has authenticated the user, if that is not this one. */
  readonly userZone?: string | undefined;
}

export interface LoginStatus extends Grant {
  readonly user: string;
  readonly roles: readonly Grant[];
  readonly token?: string;
  readonly peers: readonly { readonly name: string; readonly server: string }[];
  readonly zones: readonly {
    readonly metadata: { readonly name: string };
    readonly spec: {
      readonly addresses?: readonly string[];
      readonly apiAuthority?: string;
      readonly serverName?: string;
    };
  }[];
}

/** The status after a user, a login or a credential was deleted. */
export interface RevocationStatus {
  /** The zones that have not confirmed the deletion. */
  readonly pendingZones?: readonly string[];
  /** After a role was taken away: whether the user has others. */
  readonly hasRoles?: boolean;
  /** The other zones in which one of the removed user's logins is also signed in. */
  readonly sharedZones?: readonly string[];
}

type Reply = Promise<Result<ExtraReply>>;

export const shownRoles = (roles: readonly Grant[]): readonly Grant[] =>
  roles.map(({ role, namespace }) => ({ role, namespace }));

const loginSpec = z.strictObject({
  certificate: z.string().max(8_192).optional(),
  dryRun: z.boolean().optional(),
});

const certificateHash = (pem: string): string | undefined =>
  orUndefined(() => describeCertificate(new X509Certificate(pem)).hash);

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
  const fresh: Login = {
    type,
    hash,
    createdAtMs,
    expiresAtMs: createdAtMs + LOGIN_IDLE_MS,
    ...(type === 'browser' && { peers: [ports.self] }),
  };
  let login = fresh;
  const written = await changeRecord<UserRecord>(ports.store, userRecords.at(name), (present) => {
    const link = present?.logins.find((one) => one.type === 'invitation' && idOf(one.hash) === id);
    if (present === undefined || link === undefined)
      return failed(new SkeinError('unauthorized', 'signing in takes an unused link: ask for one'));
    login = { ...fresh, ...lineageOf(link) };
    return ok(dryRun ? present : withLogin(withoutLogin(present, id), login));
  });
  if (!written.ok) return written;
  const { role, namespace } = written.value!;
  const roles = shownRoles(rolesOfLogin(written.value!, login));
  if (!dryRun) await announceUsers(ports);
  const access = certificate === undefined && !dryRun ? { token } : {};
  const status: LoginStatus = {
    user: name,
    role,
    namespace,
    roles,
    ...access,
    ...ports.endpoints(),
  };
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
  const status: RevocationStatus = { pendingZones: await announceUsers(ports) };
  return reply({ kind: 'Login', apiVersion, metadata: { name: login.id }, status });
}

async function describeLogin(ports: UserDependencies, { user, name }: ExtraRequest): Reply {
  if (name !== 'current') return refuse('not-found', 'the name of a login is `current`');
  const status: CurrentLogin = {
    ...ports.directory(),
    user: loginOf(user)?.name,
    userZone: zoneOfUser(user) || undefined,
  };
  return reply({ kind: 'Login', apiVersion, metadata: { name }, status });
}

export const logins = (ports: UserDependencies): ExtraResource => ({
  plural: 'logins',
  singular: 'login',
  kind: 'Login',
  description:
    'A create, with an invitation as its bearer token, exchanges that invitation for `status.token`, or makes ' +
    'the self-signed `spec.certificate` valid instead. A dry run keeps the invitation. The login `current` has the addresses ' +
    'of the peers and zones, and deleting it signs out.',
  spec: loginSpec,
  verbs: ['create', 'get', 'delete'],
  handler: (request) => {
    if (request.verb === 'get') return describeLogin(ports, request);
    return (request.verb === 'create' ? signIn : signOut)(ports, request);
  },
});

interface ListedUser {
  readonly name: string;
  readonly zone: string;
  readonly record: UserRecord;
  /** The roles that the requesting user may see. */
  readonly roles: readonly Grant[];
}

function userObject({ name, zone, record, roles }: ListedUser, nowMs: number) {
  const { invitedBy, createdAtMs } = record;
  const valid = record.logins.filter(({ expiresAtMs }) => expiresAtMs > nowMs);
  const isActive = valid.some(({ type }) => type !== 'invitation');
  return {
    kind: 'User',
    apiVersion,
    metadata: { name, creationTimestamp: timeText(createdAtMs) },
    spec: { ...roles[0], roles, ...(zone !== '' && { zone }) },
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

export type UserObject = BuiltBy<typeof userObject>;

async function listUsers(
  { store, authorization, clock }: UserDependencies,
  { user }: ExtraRequest,
): Reply {
  await store.barrier(CATCH_UP_TIMEOUT_MS);
  const isVisible = ({ namespace }: Grant): boolean =>
    mayManage(authorization, user, 'list', namespace);
  const items = ['', ...otherZones(store.view)].flatMap((zone) =>
    usersIn(store.view, zone)
      .map(([name, record]) => ({
        name,
        zone,
        record,
        roles: shownRoles(rolesOf(record).filter(isVisible)),
      }))
      .filter(({ roles }) => roles.length > 0)
      .map((listed) => userObject(listed, clock.wallMs())),
  );
  return reply({ kind: 'UserList', apiVersion, metadata: {}, items });
}

/** `NAME:NAMESPACE` names one role. */
async function removeUser(
  ports: UserDependencies,
  { user, name: target, behalf }: ExtraRequest,
): Reply {
  const { store, authorization } = ports;
  const [, name = target, namespace] = /^([^:]*):(.+)$/.exec(target) ?? [];
  const managedIn = (record: UserRecord | undefined): readonly string[] =>
    (record === undefined ? [] : rolesOf(record))
      .map((role) => role.namespace)
      .filter((one) => (namespace ?? one) === one && mayManage(authorization, user, 'delete', one));
  const change = (present: UserRecord | undefined): Result<UserRecord | undefined> => {
    const [managed] = managedIn(present);
    if (present !== undefined && managed !== undefined) {
      if (namespace !== undefined) return ok(withoutRoles(present, [namespace]));
      if (mayRemove(authorization, user, present)) return ok(undefined);
      const why = `${name} also has a role that you do not manage: take yours away with \`skein user remove ${name} -n ${managed}\``;
      return failed(new SkeinError('forbidden', why));
    }
    const zone = otherZones(store.view).find(
      (one) => managedIn(userIn(store.view, name, one)).length > 0,
    );
    const which = namespace === undefined ? '' : ` with a role in namespace ${namespace}`;
    const why =
      zone === undefined
        ? `there is no user ${name}${which} that you may remove: \`skein user list\` shows them`
        : `${name} was invited in zone ${zone}: remove them with --zone ${zone}`;
    return failed(new SkeinError('not-found', why));
  };
  const hashes = userIn(store.view, name)?.logins.map(({ hash }) => hash) ?? [];
  const sharedZones = otherZones(store.view).filter((zone) =>
    userIn(store.view, name, zone)?.logins.some(({ hash }) => hashes.includes(hash)),
  );
  const written = await changeRecord<UserRecord>(store, userRecords.at(name), change, behalf);
  if (!written.ok) return written;
  const hasRoles = written.value !== undefined;
  const status: RevocationStatus = {
    ...(namespace !== undefined && { hasRoles }),
    ...(!hasRoles && sharedZones.length > 0 && { sharedZones }),
    pendingZones: await announceUsers(ports),
  };
  return reply({ kind: 'User', apiVersion, metadata: { name }, status });
}

export const users = (ports: UserDependencies): ExtraResource => ({
  plural: 'users',
  singular: 'user',
  kind: 'User',
  description:
    'The invited users of all zones whose role bindings the requesting user could list. A delete ends all ' +
    'logins of a user, and `status.pendingZones` names the zones that have not learnt of it yet. Deleting ' +
    '`NAME:NAMESPACE` takes only the role in that namespace away, and removes a user who has no other.',
  verbs: ['list', 'delete'],
  handler: (request) => (request.verb === 'list' ? listUsers : removeUser)(ports, request),
});
