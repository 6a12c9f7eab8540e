// Mirrors the users and revoked certificates of other zones, so that they count here even while their zone is down.
//
//   zone A, after a change --changed--> zone B --pull--> A answers from a state that a quorum has confirmed
//                                       B writes the difference, unless another of its peers has written meanwhile

import { z } from 'zod';
import { atRevision, type Operation } from '../../../consensus/index.ts';
import { respondToZone, type FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import { BARRIER_TIMEOUT_MS, renewLogin } from '../../objects/users/record-changes.ts';
import type { RecordStore } from '../../objects/users/record-changes.ts';
import {
  credentialKey,
  credentialsIn,
  hashOf,
  prefixOf,
  recordsUnder,
  userKey,
  userSchema,
  usersIn,
  type Records,
} from '../../objects/users/records.ts';
import { askAboutUsers, usersRequest } from '../../objects/users/zone-protocol.ts';
import type { UsersRequest } from '../../objects/users/zone-protocol.ts';

const WRITES_AT_ONCE = 64;
const ATTEMPTS_LIMIT = 4;

export interface UserMirrorDependencies {
  readonly store: RecordStore;
  readonly federation: Pick<FederationLinks, 'zones' | 'open' | 'handle'>;
  readonly clock: Clock;
}

const name = z.string().regex(/^[\w.@-]{1,63}$/);
const publication = z.object({
  users: z.array(z.tuple([name, userSchema])),
  /** The ids of revoked certificates, each with the time of its revocation. */
  revoked: z.array(z.tuple([name, z.int().min(0).max(8e15)])),
});
type Publication = z.infer<typeof publication>;

/** Without `records`, the asking zone has them already. */
const pullResponse = z.object({ digest: z.string().max(64), records: publication.optional() });

/** What other zones need. API tokens are valid only in their own zone, and invitations are redeemed there. */
export const publicationOf = (view: Records): Publication => ({
  users: usersIn(view).map(([user, record]) => [
    user,
    { ...record, logins: record.logins.filter(({ type }) => type !== 'invitation') },
  ]),
  revoked: credentialsIn(view).flatMap(([id, { type, revokedAtMs }]) =>
    type === 'certificate' && revokedAtMs !== undefined
      ? [[id, revokedAtMs] as [string, number]]
      : [],
  ),
});

const digestKey = (zone: string): string => `${prefixOf(zone)}digest`;

/** The writes that make the mirror equal to the publication, deletions first. */
function differences(view: Records, zone: string, { users, revoked }: Publication): Operation[] {
  const wanted = new Map([
    ...revoked.map(([id, revokedAtMs]) => [credentialKey(id, zone), { revokedAtMs }] as const),
    ...users.map(([user, record]) => [userKey(user, zone), record] as const),
  ] as (readonly [string, object])[]);
  const stale = recordsUnder(view, prefixOf(zone)).filter(
    ({ key }) => !wanted.has(key) && key !== digestKey(zone),
  );
  const puts = [...wanted]
    .map(([key, record]) => ({ type: 'put', key, value: JSON.stringify(record) }) as const)
    .filter(({ key, value }) => view.get(key)?.value !== value);
  return [...stale.map(({ key }) => ({ type: 'delete', key }) as const), ...puts];
}

/** Each batch depends on the digest's revision from before the pull, so older records never replace newer ones. */
async function writeMirror(
  store: RecordStore,
  zone: string,
  { writes, digest, basis }: { writes: Operation[]; digest: string; basis: number },
): Promise<boolean> {
  const key = digestKey(zone);
  let revision = basis;
  do {
    const batch = writes.splice(0, WRITES_AT_ONCE);
    const written = await store.transact({
      compare: [atRevision(key, revision)],
      success: [...batch, { type: 'put', key, value: writes.length === 0 ? digest : '' }],
    });
    if (!written.ok || !written.value.succeeded) return false;
    ({ revision } = written.value);
  } while (writes.length > 0);
  return true;
}

/** Resolves with whether this zone has the other zone's current records now. */
export async function pullUsers(ports: UserMirrorDependencies, zone: string): Promise<boolean> {
  const { store } = ports;
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return false;
    const { value: known = '', modRevision: basis = 0 } = store.view.get(digestKey(zone)) ?? {};
    const pulled = await askAboutUsers(ports, zone, { type: 'pull', digest: known }, pullResponse);
    if (!pulled.ok) return false;
    const { digest, records } = pulled.value;
    if (records === undefined) return true;
    const writes = differences(store.view, zone, records);
    if (await writeMirror(store, zone, { writes, digest, basis })) return true;
  }
  return false;
}

/** The zones that can be asked now. */
export const mirroringZones = ({ federation }: UserMirrorDependencies): readonly string[] =>
  federation
    .zones()
    .filter(({ isReachable }) => isReachable)
    .map((zone) => zone.name);

/** Has all zones mirror this zone's records. Resolves with the zones that have not. */
export async function announceUsers(ports: UserMirrorDependencies): Promise<readonly string[]> {
  const reachable = mirroringZones(ports);
  const missing = ports.federation.zones().map(async ({ name: zone }) => {
    if (!reachable.includes(zone)) return [zone];
    const response = await askAboutUsers(ports, zone, { type: 'changed' }, z.boolean());
    return response.ok && response.value ? [] : [zone];
  });
  return (await Promise.all(missing)).flat();
}

/** Undefined if this zone has no answer. */
async function answer(
  ports: UserMirrorDependencies,
  from: string,
  request: UsersRequest,
): Promise<unknown> {
  const { store, clock } = ports;
  if (request.type === 'changed') return pullUsers(ports, from);
  if (request.type === 'used') return (await renewLogin(store, request, clock.wallMs())).ok;
  if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return undefined;
  const records = publicationOf(store.view);
  const digest = hashOf(JSON.stringify(records));
  return digest === request.digest ? { digest } : { digest, records };
}

/** Returns a function that stops serving. */
export const serveUsers = (ports: UserMirrorDependencies): (() => void) =>
  ports.federation.handle('users', (from, header, stream) => {
    stream.on('error', () => stream.destroy());
    const request = usersRequest.safeParse(header);
    if (!request.success) return void stream.destroy();
    answer(ports, from, request.data).then(
      (response) => (response === undefined ? stream.destroy() : respondToZone(stream, response)),
      () => stream.destroy(),
    );
  });
