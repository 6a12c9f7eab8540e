// The records of invited users, API tokens and client certificates: their keys and types. Secrets appear only as hashes.

import { createHash } from 'node:crypto';
import { z } from 'zod';
import {
  defineRecords,
  prefixEnd,
  type KeyValue,
  type RecordValue,
  type StoreView,
} from '../../../consensus/index.ts';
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
  /** The credential that made the link, whose holder may have used it: '' for a cluster administrator's. */
  linkedBy: z.string().optional(),
  /** The namespaces whose added roles this login does not have. */
  lacks: z.array(z.string()).readonly().optional(),
  /** The ids of the peers at whose origins a browser stores this login. */
  peers: z.array(z.string()).readonly().optional(),
});
export type Login = z.infer<typeof login>;

const heldRole = z.object({
  role: z.enum(ROLES),
  /** Empty for the whole zone. */
  namespace: z.string().max(63),
  /** The role ends with this namespace, and gives no rights in a later one of the same name. */
  namespaceUid: z.string().max(64),
});
export type UserRole = z.infer<typeof heldRole>;

export const userSchema = z.object({
  ...heldRole.shape,
  /** Roles in further namespaces. Every login has the first role. */
  addedRoles: z.array(heldRole).readonly().optional(),
  /** Whether the role also holds in other zones, as far as they trust the administrators of this one. */
  isFederated: z.boolean(),
  invitedBy: z.string(),
  createdAtMs: z.number(),
  logins: z.array(login),
});
export type UserRecord = z.infer<typeof userSchema>;

/** An API token or a client certificate. Both are signed, and therefore valid without a record. */
const credentialSchema = z.object({
  type: z.enum(['token', 'certificate']),
  user: z.string(),
  groups: z.array(z.string()),
  createdAtMs: z.number(),
  expiresAtMs: z.number(),
  revokedAtMs: z.number().exactOptional(),
  /** The credentials with which a token was created. It ends with any of them. */
  parents: z.array(z.string()).exactOptional(),
});
export type CredentialRecord = RecordValue<typeof credentialSchema>;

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

/** By name. */
export const userRecords = defineRecords<UserRecord>(userKey(''), userSchema);
/** By id. */
export const credentialRecords = defineRecords<CredentialRecord>(
  credentialKey(''),
  credentialSchema,
);

/** The records of any zone, by key. */
const allUsers = defineRecords<UserRecord>('', userSchema);
const allRevocations = defineRecords('', credentialSchema.pick({ revokedAtMs: true }));

export const userIn = (view: Records, name: string, zone = ''): UserRecord | undefined =>
  allUsers.at(userKey(name, zone)).read(view);

export const credentialIn = (view: Records, id: string): CredentialRecord | undefined =>
  credentialRecords.at(id).read(view);

/** Of another zone's credential, only the time of its revocation is known. */
export const revocationIn = (
  view: Records,
  id: string,
  zone: string,
): Pick<CredentialRecord, 'revokedAtMs'> | undefined =>
  allRevocations.at(credentialKey(id, zone)).read(view);

type Entries<T> = readonly (readonly [string, T])[];

/** By name. */
export const usersIn = (view: Records, zone = ''): Entries<UserRecord> => [
  ...allUsers.list(view, userKey('', zone)),
];

/** By id. */
export const credentialsIn = (view: Records): Entries<CredentialRecord> => [
  ...credentialRecords.list(view),
];

/** The other zones of the federation. */
export const otherZones = (view: Records): readonly string[] =>
  Object.keys(charterOf(view)?.zones ?? {}).filter((zone) => zone !== ownZone(view));

export const hashOf = (secret: string | Uint8Array): string =>
  createHash('sha256').update(secret).digest('hex');

/** The public id of a credential. */
export const idOf = (hash: string): string => hash.slice(0, 16);
