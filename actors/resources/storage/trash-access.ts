// Reads the trash of a zone's nodes for an API request, and decides who may use each copy.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import {
  asSkeinError,
  failed,
  failedWith,
  mapConcurrently,
  ok,
  SkeinError,
} from '../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../runtime/index.ts';
import type { ExtraRequest } from '../../api/extra-resources.ts';
import { remoteAdministratorsOf } from '../../api/users/invited-roles.ts';
import type { NodeTrash } from '../../node/storage/trash/node-trash.ts';
import {
  handleTrashRequest,
  requestTrash,
  type TrashListing,
  type TrashRequest,
} from '../../node/storage/trash/trash-protocol.ts';
import { memberOfNode } from '../../objects/node-member.ts';
import type { Objects } from '../../objects/objects.ts';
import { keepSecondsOf } from '../../objects/storage/trash-settings.ts';
import type { TrashEntry } from '../../objects/storage/volume-trash.ts';
import type { MachineTrash, TrashFacts } from './trash-obstacle.ts';

/** The most nodes that are asked at once. */
export const REQUESTS_LIMIT = 64;

export interface TrashDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'member' | 'memberNamed' | 'openStream'>;
  readonly store: Pick<Store, 'view' | 'transact' | 'barrier'>;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  /** Undefined on a witness and in safe mode. */
  readonly trash: NodeTrash | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

export async function askNode(
  { mesh, objects, trash, clock }: TrashDependencies,
  node: string,
  request: TrashRequest = {},
): Promise<Result<TrashListing>> {
  const unknown = (why: string): Result<never> => failedWith('unavailable', why);
  const member = memberOfNode(objects.view, mesh, node);
  if (member === undefined || member.status === 'dead' || member.status === 'left')
    return unknown('it is unreachable');
  const { peer } = member;
  const asked =
    peer === mesh.self && trash !== undefined
      ? handleTrashRequest(trash, request)
      : requestTrash(mesh, clock, peer, request);
  return asked.then(ok, (error: unknown) => unknown(asSkeinError(error).message));
}

async function readMachineTrash(deps: TrashDependencies, node: string): Promise<MachineTrash> {
  const listing = await askNode(deps, node);
  return listing.ok
    ? { type: 'known', fullProvisioners: listing.value.fullProvisioners }
    : { type: 'unknown' };
}

/** Asks each of these nodes once. */
export async function readTrashFacts(
  deps: TrashDependencies,
  nodes: readonly string[],
): Promise<TrashFacts> {
  const machines = await mapConcurrently(
    [...new Set(nodes)],
    REQUESTS_LIMIT,
    async (node) => [node, await readMachineTrash(deps, node)] as const,
  );
  return { keepSeconds: keepSecondsOf(deps.store.view), machines: new Map(machines) };
}

const ANYTHING = { verb: '*', group: '*', resource: '*', subresource: '', namespace: '', name: '' };

/** Anybody else who gets here is an administrator of another zone. */
export const isOwnAdministrator = ({ may }: ExtraRequest): boolean => may(ANYTHING);

export const mayCreateClaims = ({ may }: ExtraRequest, namespace: string): boolean =>
  may({ ...ANYTHING, verb: 'create', group: '', resource: 'persistentvolumeclaims', namespace });

export const mayUse = (request: ExtraRequest, { origin }: TrashEntry): boolean =>
  isOwnAdministrator(request) ||
  origin?.administrators?.includes(remoteAdministratorsOf(request.user) ?? '') === true;

/** `name` is that of a DeletedVolume. */
export async function findCopy(
  deps: TrashDependencies,
  request: ExtraRequest,
  name: string,
): Promise<Result<{ readonly node: string; readonly entry: TrashEntry }>> {
  const [, id, node = ''] = /^([^.]+)\.(.+)$/.exec(name) ?? [];
  const missing = failed(
    new SkeinError('not-found', `the trash has no copy "${name}": skein volumes trash lists them`),
  );
  if (deps.objects.view.get('Node', '', node) === undefined) return missing;
  const listing = await askNode(deps, node);
  if (!listing.ok)
    return failed(
      new SkeinError('unavailable', `the trash of ${node} is unknown: ${listing.error.message}`),
    );
  const entry = listing.value.entries.find((one) => one.id === id && mayUse(request, one));
  return entry === undefined ? missing : ok({ node, entry });
}
