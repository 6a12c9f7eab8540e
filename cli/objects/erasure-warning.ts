// Warns before a command deletes a claim whose data the trash would not keep.

import type { VolumeReport } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext, Session } from '../client/session.ts';
import { throughOutage } from '../client/waiting.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import { confirm } from '../shell/confirmation.ts';
import { asFailure, refused, unlessUnavailable } from '../shell/failure.ts';
import { warningLine } from '../shell/warnings.ts';

type ErasureContext = OperationContext & Pick<Session, 'inZone'>;
type Obstacle = NonNullable<VolumeReport['status']['trashObstacle']>;

/** `subject` names the claims whose data may be erased. */
type Erasure = Obstacle & { readonly subject: string };

export interface DeletedClaims {
  readonly namespace: string;
  /** Undefined for all claims of the namespace. */
  readonly name?: string | undefined;
}

const listReports = (client: Client, namespace: string): Promise<readonly VolumeReport[]> =>
  client.api.volumeReports(namespace).list({ isOfOwnZone: true, query: { trash: true } });

function erasuresOf({ metadata, status }: VolumeReport): readonly Erasure[] {
  const subject = `claim ${metadata.namespace}/${metadata.name}`;
  const { trashObstacle, machines } = status;
  if (trashObstacle === undefined && machines.length > 0)
    return [{ subject, reason: 'Unknown', message: 'the peer runs a release that has no trash' }];
  return trashObstacle ? [{ subject, ...trashObstacle }] : [];
}

/** Empty unless the namespace is spread. */
async function otherZonesOf(client: Client, namespace: string): Promise<readonly string[]> {
  const placement = await unlessUnavailable(client.api.placements(namespace).get('placement'));
  if (placement === undefined) return [];
  const zones = (await unlessUnavailable(knownZones(client))) ?? [];
  return zones
    .filter((zone) => zone !== ownZoneOf(zones) && zone.spec?.witness !== true)
    .map(({ metadata }) => metadata.name)
    .filter((name) => placement.spec?.zones?.includes(name) ?? true);
}

/** Only the zone that has a claim's data knows its machines. */
async function findErasures(
  { client, inZone }: ErasureContext,
  namespace: string,
  deleted: readonly DeletedClaims[],
): Promise<readonly Erasure[]> {
  const isDeleted = ({ metadata }: VolumeReport): boolean =>
    deleted.some(({ name }) => name === undefined || name === metadata.name);
  const subject = `the claims of namespace ${namespace}`;
  const own = (await unlessUnavailable(listReports(client, namespace)))?.filter(isDeleted);
  if (own === undefined)
    return [{ subject, reason: 'Unknown', message: 'the peer gives you no report on them' }];

  // The claims of a StatefulSet exist only in the zone in which it runs.
  const knowsAll = deleted.every(({ name }) => own.some(({ metadata }) => metadata.name === name));
  const zones = new Set([
    ...own.flatMap(({ status }) => status.otherZone ?? []),
    ...(knowsAll ? [] : await otherZonesOf(client, namespace)),
  ]);
  const findIn = async (zone: string): Promise<readonly Erasure[]> => {
    try {
      const reports = await listReports(await inZone(zone), namespace);
      return reports.filter(isDeleted).flatMap(erasuresOf);
    } catch (error) {
      const message = asFailure(error).message.replace(/\.$/, '');
      return [{ subject: `${subject} in zone ${zone}`, reason: 'Unknown', message }];
    }
  };
  return [...own.flatMap(erasuresOf), ...(await Promise.all([...zones].map(findIn))).flat()];
}

/** Resolves with whether a full disk is among the reasons that it has printed. */
export async function warnOfErasure(
  context: ErasureContext,
  claims: readonly DeletedClaims[],
): Promise<boolean> {
  const { client, terminal } = context;
  const erasures: Erasure[] = [];
  for (const [namespace, deleted] of Map.groupBy(claims, (claim) => claim.namespace)) {
    const find = (): Promise<readonly Erasure[]> => findErasures(context, namespace, deleted);
    erasures.push(...(await throughOutage(client, terminal.interrupted, find)));
  }
  for (const { subject, reason, message } of erasures) {
    const verb = reason === 'Unknown' ? 'may not' : 'will not';
    terminal.err(
      warningLine('no-trash', `the trash ${verb} keep the data of ${subject}: ${message}.`),
    );
  }
  return erasures.some(({ reason }) => reason === 'DiskFull');
}

/** At a terminal, asks only about a full disk: the user has not chosen that, and can still free some space. */
export async function confirmErasure(
  context: ErasureContext,
  claims: readonly DeletedClaims[],
): Promise<void> {
  if (claims.length === 0) return;
  const { terminal } = context;
  const isDiskFull = await warnOfErasure(context, claims);
  if (terminal.interrupted.aborted) throw refused('Interrupted. Nothing was deleted.');
  if (isDiskFull && terminal.isInteractive)
    await confirm(
      terminal,
      'To keep that data, first free a fifth of the disk, or make a backup. Type yes to erase it: ',
    );
}
