// The leader's upkeep of users: lists signed certificates, deletes obsolete records, and keeps other zones current.

import { X509Certificate } from 'node:crypto';
import { unchangedKey, watchPrefix, type Store } from '../../../consensus/index.ts';
import type { FederationLinks } from '../../../mesh/index.ts';
import { spawnLoop, type Logger, type Spawn } from '../../../runtime/index.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { describeCertificate, type CertificateFacts } from '../../objects/users/credentials.ts';
import { recordCredential } from '../../objects/users/record-changes.ts';
import {
  credentialIn,
  credentialKey,
  credentialsIn,
  DAY_MS,
  idOf,
  mirrorsPrefix,
  otherZones,
  ownPrefix,
  prefixOf,
  recordsUnder,
  userKey,
  userRecords,
  usersIn,
  type Records,
  type UserRecord,
} from '../../objects/users/records.ts';
import { rolesOf, withoutRoles } from '../../objects/users/user-roles.ts';
import { announceUsers, mirroringZones, publicationOf, pullUsers } from './user-mirror.ts';
import type { UserMirrorDependencies } from './user-mirror.ts';

const SYNC_INTERVAL_MS = 60_000;
const SWEEP_INTERVAL_MS = 3_600_000;
const RETRY_MS = 2_000;
const DELETED_AT_ONCE = 64;
/** A revocation outlasts the tokens that were created with the revoked credential, which last 30 days at most. */
const REVOKED_RETENTION_MS = 31 * DAY_MS;
const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';

export interface UpkeepDependencies extends UserMirrorDependencies {
  readonly store: Store;
  readonly objects: Pick<ObjectView, 'get' | 'list' | 'watch'>;
  readonly federation: FederationLinks;
  readonly log: Logger;
}

const deletedNamespacesOf = (
  user: UserRecord,
  objects: Pick<ObjectView, 'get'>,
): readonly string[] =>
  rolesOf(user)
    .filter(
      ({ namespace, namespaceUid }) =>
        namespace !== '' && objects.get('Namespace', '', namespace)?.metadata.uid !== namespaceUid,
    )
    .map(({ namespace }) => namespace);

/** The writes that take the roles in deleted namespaces from users who have other roles. */
const roleRemovals = (view: Records, objects: Pick<ObjectView, 'get'>) =>
  usersIn(view).flatMap(([name, user]) => {
    const deleted = deletedNamespacesOf(user, objects);
    const next = deleted.length === 0 ? undefined : withoutRoles(user, deleted);
    return next === undefined ? [] : [userRecords.at(name).put(next)];
  });

/** The keys of long expired credentials, of users whose namespaces are gone, and of the mirrors of former zones. */
export function obsoleteKeys(
  view: Records,
  objects: Pick<ObjectView, 'get'>,
  nowMs: number,
): readonly string[] {
  const expired = credentialsIn(view).filter(
    ([, { expiresAtMs, revokedAtMs }]) =>
      expiresAtMs + (revokedAtMs === undefined ? DAY_MS : REVOKED_RETENTION_MS) < nowMs,
  );
  const homeless = usersIn(view).filter(
    ([, user]) => deletedNamespacesOf(user, objects).length === rolesOf(user).length,
  );
  const mirrored = otherZones(view).map(prefixOf);
  return [
    ...expired.map(([id]) => credentialKey(id)),
    ...homeless.map(([name]) => userKey(name)),
    ...recordsUnder(view, mirrorsPrefix)
      .map(({ key }) => key)
      .filter((key) => !mirrored.some((prefix) => key.startsWith(prefix))),
  ];
}

/** The certificates of signed requests. A request is deleted an hour later, but its certificate stays listed. */
function signedCertificates(objects: UpkeepDependencies['objects']): readonly CertificateFacts[] {
  return objects.list('CertificateSigningRequest').flatMap(({ spec, status }) => {
    if (spec?.signerName !== CLIENT_SIGNER || status?.certificate === undefined) return [];
    try {
      return describeCertificate(new X509Certificate(Buffer.from(status.certificate, 'base64')));
    } catch {
      return [];
    }
  });
}

/** Resolves with the delay until the next sweep. */
async function listCertificates({
  store,
  objects,
  clock,
}: UpkeepDependencies): Promise<number | undefined> {
  const { view } = store;
  for (const { hash, record } of signedCertificates(objects)) {
    if (record.expiresAtMs < clock.wallMs() || credentialIn(view, idOf(hash)) !== undefined)
      continue;
    if (!(await recordCredential(store, idOf(hash), record)).ok) return RETRY_MS;
  }
  return credentialsIn(view).length > 0 ? SWEEP_INTERVAL_MS : undefined;
}

/** Resolves with the delay until the next sweep. It deletes first, because a full list has no space for a certificate. */
async function sweep(ports: UpkeepDependencies): Promise<number | undefined> {
  const { store, objects, clock } = ports;
  const { view } = store;
  const success = [
    ...roleRemovals(view, objects),
    ...obsoleteKeys(view, objects, clock.wallMs()).map((key) => ({ type: 'delete', key }) as const),
  ].slice(0, DELETED_AT_ONCE);
  if (success.length === 0) return listCertificates(ports);
  const compare = success.map(({ key }) => unchangedKey(view, key));
  const deleted = await store.transact({ compare, success }, inNameOf({ type: 'leader' }));
  return deleted.ok ? 0 : RETRY_MS;
}

/** Repairs what a zone has missed. Zones without users or revoked certificates send nothing. */
async function synchronize(ports: UpkeepDependencies): Promise<number | undefined> {
  const { view } = ports.store;
  const zones = mirroringZones(ports);
  if (zones.length === 0) return undefined;
  const { users, revoked } = publicationOf(view);
  const hasOwn = users.length + revoked.length > 0;
  // Beside its records, a mirror has one key for its digest.
  const mirrored = zones.filter((zone) => recordsUnder(view, prefixOf(zone)).length > 1);
  const [missing, ...pulled] = await Promise.all([
    hasOwn ? announceUsers(ports) : [],
    ...mirrored.map((zone) => pullUsers(ports, zone)),
  ]);
  if (pulled.includes(false) || missing.some((zone) => zones.includes(zone))) return RETRY_MS;
  return SYNC_INTERVAL_MS;
}

/** Returns a function that stops the upkeep. */
export function keepUsers(ports: UpkeepDependencies, spawn: Spawn): () => void {
  const { store, objects, federation } = ports;
  const isDue = (): boolean => store.status().role === 'leader';
  const watchUsers = (wake: () => void): readonly (() => void)[] => [
    store.onStatus(wake),
    federation.onZones(wake),
    watchPrefix(store, ownPrefix, wake),
  ];
  const loops = [
    spawnLoop(spawn, 'user-sweep', {
      watch: ({ wake }) => [
        ...watchUsers(wake),
        objects.watch(['CertificateSigningRequest', 'Namespace'], ({ kind, object }) => {
          if (kind !== 'Namespace' || object === undefined) wake();
        }),
      ],
      step: async () => (isDue() ? sweep(ports) : undefined),
    }),
    spawnLoop(spawn, 'user-mirror', {
      watch: ({ wake }) => watchUsers(wake),
      step: async () => (isDue() ? synchronize(ports) : undefined),
    }),
  ];
  return () => loops.forEach((loop) => loop.stop());
}
