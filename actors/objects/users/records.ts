// The records of invited users, API tokens and client certificates: their keys and types. Secrets appear only as hashes.

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { prefixEnd, type KeyValue, type StoreView } from '../../../consensus/index.ts';
import { charterOf, ownZone } from '../federation/charter.ts';
import { ROLES } from './grants.ts';

export const DAY_MS = 86_400_000;

const login = z.object({
  /** An invitation is only good for signing in, once. */
  type: z.enum(['invitation', 'browser', 'terminal']),
  /** The SHA-256 of the token, or of the client certificate's key, in hex. */
  hash: z.string().length(64),
  createdAtMs: z.number(),
  expiresAtMs: z.number(),
});
export type Login = z.infer<typeof login>;

export const userRecord = z.object({
  role: z.enum(ROLES),
  /** Empty for the whole zone. */
  namespace: z.string().max(63),
  /** The user is removed with this namespace, and has no rights in a later one of the same name. */
  namespaceUid: z.string().max(64),
  /** Whether the role also holds in other zones, as far as they trust the administrators of this one. */
  isFederated: z.boolean(),
  invitedBy: z.string(),
  createdAtMs: z.number(),
  logins: z.array(login),
});
export type UserRecord = z.infer<typeof userRecord>;

/** An API token or a client certificate. Both are signed, and therefore valid without a record. */
export interface CredentialRecord {
  readonly type: 'token' | 'certificate';
  readonly user: string;
  readonly groups: readonly string[];
  readonly createdAtMs: number;
  readonly expiresAtMs: number;
  readonly revokedAtMs?: number;
  /** The credentials with which a token was created. It ends with any of them. */
  readonly parents?: readonly string[];
}

export const usersRoot = '/skein/users/';
export const ownPrefix = `${usersRoot}own/`;
export const mirrorsPrefix = `${usersRoot}zones/`;
/** The `jwt` list of the zone's AuthenticationConfiguration. */
export const oidcKey = `${usersRoot}oidc`;

/** The prefix of a zone's records in this store; '' names the local zone. */
export const prefixOf = (zone: string): string =>
  zone === '' ? ownPrefix : `${mirrorsPrefix}${zone}/`;
export const userKey = (name: string, zone = ''): string => `${prefixOf(zone)}users/${name}`;
export const credentialKey = (id: string, zone = ''): string =>
  `${prefixOf(zone)}credentials/${id}`;

export type Records = Pick<StoreView, 'get' | 'range'>;

export const recordsUnder = (view: Pick<Records, 'range'>, prefix: string): readonly KeyValue[] =>
  view.range(prefix, prefixEnd(prefix)).kvs;

/** Every request of a user reads their record, so each version is parsed once. */
const parsedBefore = new WeakMap<KeyValue, unknown>();

function parsed(kv: KeyValue | undefined): unknown {
  if (kv !== undefined && !parsedBefore.has(kv)) parsedBefore.set(kv, JSON.parse(kv.value));
  return kv && parsedBefore.get(kv);
}

export const userIn = (view: Records, name: string, zone = ''): UserRecord | undefined =>
  parsed(view.get(userKey(name, zone))) as UserRecord | undefined;

/** Of another zone's credential, only `revokedAtMs` is known. */
export const credentialIn = (view: Records, id: string, zone = ''): CredentialRecord | undefined =>
  parsed(view.get(credentialKey(id, zone))) as CredentialRecord | undefined;

type Entries<T> = readonly (readonly [string, T])[];

const entriesUnder = <T>(view: Records, prefix: string): Entries<T> =>
  recordsUnder(view, prefix).map((kv) => [kv.key.slice(prefix.length), parsed(kv) as T]);

/** By name. */
export const usersIn = (view: Records, zone = ''): Entries<UserRecord> =>
  entriesUnder(view, userKey('', zone));

/** By id. */
export const credentialsIn = (view: Records): Entries<CredentialRecord> =>
  entriesUnder(view, credentialKey(''));

/** The other zones of the federation. */
export const otherZones = (view: Records): readonly string[] =>
  Object.keys(charterOf(view)?.zones ?? {}).filter((zone) => zone !== ownZone(view));

export const hashOf = (secret: string | Uint8Array): string =>
  createHash('sha256').update(secret).digest('hex');

/** The public id of a credential. */
export const idOf = (hash: string): string => hash.slice(0, 16);
