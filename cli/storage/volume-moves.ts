// Starts a volume move and follows it. The cluster does the work, so an interrupted command stops nothing.

import { OLD_VOLUME_OF, type MoveSpec, type VolumeMoveObject } from '../../actors/index.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import type { Client } from '../client/client.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { binaryBytesText } from '../output/amounts.ts';
import { refused, unlessUnavailable } from '../shell/failure.ts';
import { clientForClaim, volumeReports } from './volume-reports.ts';
import type { NamedClaim } from './claim-pods.ts';
import type { OperationContext } from '../client/session.ts';
import { type StorageContext, withOwnNotes } from './storage-context.ts';
import { listVolumes } from './volume-listing.ts';
import { waitFor } from '../client/waiting.ts';

/** Each move waits briefly, as for an unmount. That is not worth a line. */
const BRIEF_WAIT_MS = 3_000;
export const EARLIER_MOVE = 'An earlier restore or move has replaced a volume. ';

export const hasEnded = ({ status }: VolumeMoveObject): boolean =>
  status.phase === 'done' || status.phase === 'failed';

export const claimsOfMove = ({ status }: VolumeMoveObject): string =>
  status.claims.map(({ name }) => name).join(', ');

function isMoveOf({ status: { node, claims, upload } }: VolumeMoveObject, spec: MoveSpec): boolean {
  if (upload !== undefined) return false;
  const className = claims.find(({ name }) => name === spec.claims[0])?.storageClassName;
  return (spec.node ?? node) === node && (spec.storageClassName ?? className) === className;
}

/** The recent move that has done what `spec` asks for, if its claims are still where it has put them. */
async function findFinishedMove(
  context: StorageContext,
  namespace: string,
  spec: MoveSpec,
): Promise<VolumeMoveObject | undefined> {
  // Without a machine and a class, each request is for another machine.
  if ((spec.node ?? spec.storageClassName) === undefined) return undefined;
  const move = await unlessUnavailable(
    context.client.api.volumeMoves(namespace).get(spec.claims[0] ?? ''),
  );
  if (move?.status.phase !== 'done' || !isMoveOf(move, spec)) return undefined;
  const volumes = await listVolumes(context, namespace);
  const isInPlace = (name: string): boolean => {
    const moved = move.status.claims.find((claim) => claim.name === name);
    const { status } = volumes.find(({ metadata }) => metadata.name === name) ?? {};
    return (
      status?.machines.includes(move.status.node) === true &&
      status.storageClassName === moved?.storageClassName
    );
  };
  return spec.claims.every(isInPlace) ? move : undefined;
}

/** Returns the move of the first claim if it is under way and does what `spec` asks for. Otherwise starts one. */
export async function startMove(
  client: Client,
  namespace: string,
  spec: MoveSpec,
  isDryRun = false,
): Promise<VolumeMoveObject> {
  const moves = client.api.volumeMoves(namespace);
  const [first = ''] = spec.claims;
  const present = await unlessUnavailable(moves.get(first));
  if (present !== undefined && !hasEnded(present) && isMoveOf(present, spec)) return present;
  return moves.create({ spec }, { query: { dryRun: isDryRun ? 'All' : undefined } });
}

function progressText({
  status: { phase, node, claims, percent = 0, message, upload },
}: VolumeMoveObject): string | undefined {
  if (message !== undefined) return `waiting: ${message}`;
  if (upload !== undefined && phase !== 'starting')
    return phase === 'copying' ? undefined : 'stopping the pods';
  const size = binaryBytesText(claims.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0));
  if (phase === 'copying' && percent === 100) return 'comparing the copy';
  if (phase === 'copying')
    return percent < 10
      ? `copying ${size} to ${node}; the pods keep running`
      : `${percent - (percent % 10)} % copied`;
  if (phase === 'stopping' || phase === 'finishing')
    return 'stopping the pods, then copying and verifying their last changes';
  return phase === 'starting' ? 'starting the pods' : undefined;
}

/** Prints the progress, and resolves when the pods run on the new volumes. Throws if the move has failed. */
export async function followMove(
  context: OperationContext,
  started: VolumeMoveObject,
): Promise<VolumeMoveObject> {
  const { client, terminal } = context;
  const { namespace, name } = started.metadata;
  let unhinderedMs = 0;
  const progress = (move: VolumeMoveObject, waitedMs: number): readonly string[] => {
    if (move.status.message === undefined) unhinderedMs = waitedMs;
    else if (waitedMs - unhinderedMs < BRIEF_WAIT_MS) return [];
    const text = progressText(move);
    return text === undefined ? [] : [`${claimsOfMove(move)}: ${text}`];
  };
  const read = (): Promise<VolumeMoveObject> => client.api.volumeMoves(namespace).get(name);
  const move = await waitFor(withOwnNotes(context), terminal.interrupted, read, {
    initial: started,
    until: hasEnded,
    progress,
  }).catch((error: unknown) => {
    terminal.err(
      `The move goes on. To cancel it, run: skein volumes move ${name} -n ${namespace} --cancel\n`,
    );
    throw error;
  });
  if (move.status.phase === 'failed')
    throw refused(`The move of ${claimsOfMove(move)} has failed: ${move.status.message}.`);
  return move;
}

export interface VolumeMoveOptions {
  readonly namespace: string;
  readonly claims: readonly [string, ...string[]];
  /** Default: the scheduler chooses. */
  readonly node: string | undefined;
  readonly storageClassName: string | undefined;
  readonly isDryRun: boolean;
}

/** Moves the claims within the zone that has the data of the first one. `note` names their old data. */
export async function moveVolumes(
  context: StorageContext,
  { namespace, claims, node, storageClassName, isDryRun }: VolumeMoveOptions,
): Promise<{ readonly move: VolumeMoveObject; readonly note: string }> {
  const client = await clientForClaim(context, namespace, claims[0]);
  const spec = { claims: [...claims], node, storageClassName };
  const finished = isDryRun
    ? undefined
    : await findFinishedMove({ ...context, client }, namespace, spec);
  if (finished !== undefined) {
    context.terminal.err('An earlier command has done this move, so nothing was changed now.\n');
    const ownText = (await hasOldData(client, finished)) ? oldDataText(finished) : '';
    return { move: finished, note: ownText + (await earlierDataText(client, finished)) };
  }
  const started = await startMove(client, namespace, spec, isDryRun);
  if (isDryRun) return { move: started, note: '' };
  const there = { ...context, client };
  const move = await reportingHeldRequests(there, namespace, () => followMove(there, started));
  return { move, note: oldDataText(move) + (await earlierDataText(client, move)) };
}

/** A cancelled move ends only when the pods that it is stopping are gone. */
export async function cancelVolumeMove(
  context: StorageContext,
  { namespace, name }: NamedClaim,
): Promise<void> {
  const client = await clientForClaim(context, namespace, name);
  const moves = client.api.volumeMoves(namespace);
  await moves.delete(name);
  const read = (): Promise<VolumeMoveObject | undefined> => moves.find(name);
  const until = (move: VolumeMoveObject | undefined): boolean => move?.status.phase !== 'stopping';
  await waitFor(withOwnNotes({ ...context, client }), context.terminal.interrupted, read, {
    until,
  });
}

export const pauseText = ({ status: { stoppedSeconds } }: VolumeMoveObject): string =>
  stoppedSeconds === undefined ? '' : `; its pods were stopped for ${stoppedSeconds} s`;

/** Whether a finished move's old volumes still have their claims. */
async function hasOldData(
  client: Client,
  { metadata, status }: VolumeMoveObject,
): Promise<boolean> {
  const claims = client.api.persistentVolumeClaims(metadata.namespace);
  const found = await Promise.all(status.claims.map(({ oldClaim }) => claims.find(oldClaim)));
  return found.some((claim) => claim !== undefined);
}

/** These claims are not mirrored, so only their own zone can delete them. */
const oldClaimsText = (
  namespace: string | undefined,
  names: readonly string[],
  zone: string | undefined,
): string =>
  `The old data stays until you run: skein delete pvc ${names.join(' ')} -n ${namespace}${zone === undefined ? '' : ` --zone ${zone}`}\n`;

/** Undefined if there is only one zone, or the user may not list them. */
async function zoneAmongSeveral(client: Client): Promise<string | undefined> {
  const zones = await knownZones(client).catch(() => []);
  return zones.length > 1 ? ownZoneOf(zones)?.metadata.name : undefined;
}

export const oldDataText = ({ metadata, status }: VolumeMoveObject): string =>
  oldClaimsText(
    metadata.namespace,
    status.claims.map(({ oldClaim }) => oldClaim),
    status.zone,
  );

/** The claims in this zone that keep an old volume, each with the claim whose volume that was. */
async function listOldClaims(
  { api }: Client,
  namespace: string,
): Promise<readonly { readonly name: string; readonly oldVolumeOf: string }[]> {
  const claims = await unlessUnavailable(
    api.persistentVolumeClaims(namespace).list({ isOfOwnZone: true }),
  );
  return (claims ?? []).flatMap(({ metadata: { name, annotations, deletionTimestamp } }) => {
    const oldVolumeOf = annotations?.[OLD_VOLUME_OF];
    return oldVolumeOf === undefined || deletionTimestamp !== undefined
      ? []
      : { name, oldVolumeOf };
  });
}

/** Names the old data that earlier moves of the same claims have left, whose commands may have been killed. */
async function earlierDataText(
  client: Client,
  { metadata: { namespace }, status }: VolumeMoveObject,
): Promise<string> {
  // The move has succeeded, whatever becomes of this request.
  const names = (await listOldClaims(client, namespace).catch(() => []))
    .filter(({ name, oldVolumeOf }) =>
      status.claims.some((moved) => moved.name === oldVolumeOf && moved.oldClaim !== name),
    )
    .map(({ name }) => name);
  return names.length === 0 ? '' : EARLIER_MOVE + oldClaimsText(namespace, names, status.zone);
}

/** Names the old data that finished moves have left in the namespace, as after a command that was killed. */
export async function leftoverDataText(
  context: OperationContext,
  namespace: string,
): Promise<string> {
  const moves = context.client.api.volumeMoves(namespace);
  // Until its pods run, a move may go back to the old data.
  for (const move of (await unlessUnavailable(moves.list({ isOfOwnZone: true }))) ?? [])
    if (move.status.phase === 'starting') await followMove(context, move);
  const names = (await listOldClaims(context.client, namespace)).map(({ name }) => name);
  return names.length === 0
    ? ''
    : oldClaimsText(namespace, names, await zoneAmongSeveral(context.client));
}

/** Names the old data that finished moves have left on these machines, whichever command started them. */
export async function oldDataOnMachinesText(
  client: Client,
  machines: readonly string[],
): Promise<string> {
  const byNamespace = Map.groupBy(
    await volumeReports(client, ''),
    ({ metadata }) => metadata.namespace,
  );
  const zone = await zoneAmongSeveral(client);
  return [...byNamespace]
    .map(([namespace, reports]) => {
      // Until its pods run, a move may go back to the old data.
      const isSettled = (claim: string): boolean =>
        reports.find(({ metadata }) => metadata.name === claim)?.status.movingTo === undefined;
      const names = reports
        .filter(({ status }) => status.oldVolumeOf !== undefined && isSettled(status.oldVolumeOf))
        .filter(({ status }) => status.machines.some((machine) => machines.includes(machine)))
        .map(({ metadata }) => metadata.name);
      return names.length === 0 ? '' : oldClaimsText(namespace, names, zone);
    })
    .join('');
}

export const movedText = (move: VolumeMoveObject): string =>
  move.status.claims
    .map(
      ({ name, usedBytes = 0, storageClassName }) =>
        `${name}: ${binaryBytesText(usedBytes)} moved to a ${storageClassName} volume on ${move.status.node}${pauseText(move)}\n`,
    )
    .join('');
