// Authenticates invited users, refuses revoked credentials, and cuts the open connections of those revoked later.

import { z } from 'zod';
import { watchPrefix, type Store } from '../../../consensus/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import {
  newLoginAdvice,
  credentialsOf,
  hasLostRole,
  loginId,
  signedOut,
  timeOf,
  tokenIdOf,
  unverifiedClaims,
  whyRevoked,
  withCredentials,
  type CertificateFacts,
} from '../../objects/users/credentials.ts';
import { FEDERATED_GROUP, groupOf, invitedName } from '../../objects/users/grants.ts';
import { isRenewalDue, LOGIN_IDLE_MS } from '../../objects/users/logins.ts';
import {
  CATCH_UP_TIMEOUT_MS,
  recordCredential,
  renewLogin,
} from '../../objects/users/record-changes.ts';
import {
  credentialIn,
  DAY_MS,
  idOf,
  otherZones,
  userIn,
  usersRoot,
} from '../../objects/users/records.ts';
import type { CredentialRecord, Login, Records, UserRecord } from '../../objects/users/records.ts';
import { rolesOfLogin } from '../../objects/users/user-roles.ts';
import { askAboutUsers } from '../../objects/users/zone-protocol.ts';
import { remoteUser } from '../federation/remote-user.ts';
import type { OpenConnection, User } from '../request/api-request.ts';
import { unauthorized } from '../status.ts';

/** A renewal or a listing that has failed is tried again with a request after this time. */
const WRITE_RETRY_MS = 60_000;

export interface CredentialDependencies {
  readonly store: Store;
  readonly clock: Clock;
  readonly federation: Pick<FederationLinks, 'open'>;
}

export interface CredentialChecks {
  /** The user who has the token or certificate with this hash as a login of this type. Throws 401. */
  readonly ofLogin: (name: string, hash: string, type: Login['type']) => Promise<User>;
  /** The user of a verified certificate, with its id. */
  readonly ofCertificate: (user: User, certificate: CertificateFacts) => User;
  /** The user of a verified API token, with its id. */
  readonly ofToken: (user: User, token: string) => User;
  /** Throws 401 if the user's credential is revoked. If that happens later, the connection is cut. */
  readonly admit: (user: User, connection?: OpenConnection) => void;
}

interface FoundLogin {
  readonly zone: string;
  readonly record: UserRecord;
  readonly login: Login;
}

/** One certificate may be signed in to several zones. This zone's login comes first, and then the oldest. */
function findLogins(view: Records, name: string, hash: string): readonly FoundLogin[] {
  const foundIn = (zone: string): readonly FoundLogin[] => {
    const record = userIn(view, name, zone);
    const login = record?.logins.find((one) => one.hash === hash);
    return record === undefined || login === undefined ? [] : [{ zone, record, login }];
  };
  const mirrored = otherZones(view).flatMap(foundIn);
  return [...foundIn(''), ...mirrored.sort((a, b) => a.login.createdAtMs - b.login.createdAtMs)];
}

function userOfLogin(name: string, { zone, record, login }: FoundLogin): User {
  const groups = [
    ...rolesOfLogin(record, login).map(groupOf),
    ...(record.isFederated ? [FEDERATED_GROUP] : []),
  ];
  const user = { name: invitedName(name), groups };
  return withCredentials(zone === '' ? user : remoteUser(zone, user), [loginId(login.hash, name)]);
}

const unknownLogin = (name: string, type: Login['type']): string =>
  type === 'invitation'
    ? `this link for ${name} was already used, or was withdrawn: ask for a new one`
    : signedOut(name);

const expiredLogin = (name: string, { type, expiresAtMs }: Login): string =>
  type === 'invitation'
    ? `this link for ${name} expired on ${timeOf(expiresAtMs)}: ask for a new one`
    : `this login of ${name} expired on ${timeOf(expiresAtMs)}, after ${LOGIN_IDLE_MS / DAY_MS} days without use: ${newLoginAdvice(name)}`;

/** Returns a function that cuts a connection once its user's credential is revoked. */
function createConnectionGuard(store: Store): (user: User, connection: OpenConnection) => void {
  const open = new Set<{ readonly user: User; readonly connection: OpenConnection }>();
  const check = (): void => {
    for (const { user, connection } of open) {
      if (whyRevoked(store.view, user) !== undefined || hasLostRole(store.view, user))
        connection.cut();
    }
  };
  watchPrefix(store, usersRoot, check);
  return (user, connection) => {
    const entry = { user, connection };
    open.add(entry);
    connection.onClose(() => open.delete(entry));
  };
}

export function createCredentialChecks(ports: CredentialDependencies): CredentialChecks {
  const { store, clock } = ports;
  const guard = createConnectionGuard(store);
  /** When each credential may be written again. */
  const retryAtMs = new Map<string, number>();

  /** Requests do not wait for these writes, so that they work without a quorum. */
  const inBackground = (id: string, write: () => Promise<unknown>): void => {
    const nowMs = clock.monotonicMs();
    if (nowMs < (retryAtMs.get(id) ?? -Infinity)) return;
    for (const [other, atMs] of retryAtMs) if (atMs <= nowMs) retryAtMs.delete(other);
    retryAtMs.set(id, nowMs + WRITE_RETRY_MS);
    void write();
  };

  /** A credential of an earlier release is listed from its first use on. */
  const list = (id: string, record: CredentialRecord): void => {
    if (credentialIn(store.view, id) === undefined)
      inBackground(id, () => recordCredential(store, id, record));
  };

  const renew = (name: string, { zone, login }: FoundLogin): void => {
    const used = { type: 'used', name, id: idOf(login.hash) } as const;
    inBackground(used.id, () =>
      zone === ''
        ? renewLogin(store, used, clock.wallMs())
        : askAboutUsers(ports, zone, used, z.boolean()),
    );
  };

  return {
    ofLogin: async (name, hash, type) => {
      // The login may be so new that this peer has not applied it yet.
      if (findLogins(store.view, name, hash).length === 0) await store.barrier(CATCH_UP_TIMEOUT_MS);
      const all = findLogins(store.view, name, hash);
      const nowMs = clock.wallMs();
      const found = all.find(({ login }) => login.expiresAtMs > nowMs) ?? all[0];
      if (found?.login.type !== type) throw unauthorized(unknownLogin(name, type));
      if (found.login.expiresAtMs <= nowMs) throw unauthorized(expiredLogin(name, found.login));
      if (isRenewalDue(found.login, nowMs)) renew(name, found);
      return userOfLogin(name, found);
    },
    ofCertificate: (user, { hash, record }) => {
      // A node's certificate ends with its membership, and another zone lists its own.
      if (user.name === record.user && !user.groups.includes('skein:peers'))
        list(idOf(hash), record);
      return withCredentials(user, [`X509=${idOf(hash)}`]);
    },
    ofToken: (user, token) => {
      const id = tokenIdOf(token);
      const known = credentialIn(store.view, id);
      if (known === undefined) {
        const expiresAtMs = Number(unverifiedClaims(token)['expiresAtMs']);
        const times = { createdAtMs: clock.wallMs(), expiresAtMs };
        list(id, { type: 'token', user: user.name, groups: user.groups, ...times });
      }
      return withCredentials(user, [`TOKEN=${id}`, ...(known?.parents ?? [])]);
    },
    admit: (user, connection) => {
      if (credentialsOf(user).length === 0) return;
      const why = whyRevoked(store.view, user);
      if (why !== undefined) throw unauthorized(why);
      if (connection !== undefined) guard(user, connection);
    },
  };
}
