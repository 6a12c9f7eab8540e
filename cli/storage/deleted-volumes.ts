// Finds the copies of deleted volumes in the trash of all machines and zones, and orders them by how new their data is.

import type { DeletedVolume, DeletedVolumeList } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { knownZones, ownZoneOf } from '../client/zones/zone-choice.ts';
import { agoText } from '../shell/ages.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { StorageContext } from './storage-context.ts';
import { warningLine } from '../shell/warnings.ts';

export interface TrashContext extends StorageContext {
  /** Whether only the zone of `client` is asked. */
  readonly isOneZone: boolean;
}

export interface ZoneClient {
  /** Empty if only one zone is asked. */
  readonly zone: string;
  /** Whether the session's own client is in this zone. */
  readonly isOwn: boolean;
  readonly client: Client;
}

export interface Copy extends DeletedVolume {
  readonly zone: string;
  /** The wall-clock time at which the copy was listed. */
  readonly listedMs: number;
}

type ZoneResult<T> = ZoneClient & { readonly value: T };

/** The results of the zones that responded. */
export interface ZoneResults<T> {
  /** The own zone comes first. */
  readonly results: readonly [ZoneResult<T>, ...ZoneResult<T>[]];
  /** A sentence for each other zone. */
  readonly failures: readonly string[];
}

export interface Trash {
  /** The newest data of each claim comes first. */
  readonly copies: readonly Copy[];
  /** The own zone comes first. */
  readonly zones: readonly [ZoneClient, ...ZoneClient[]];
  /** A sentence for each machine or zone whose copies are unknown. */
  readonly unknown: readonly string[];
  readonly lacksZones: boolean;
  /** The volumes on machines that responded that may be about to reach the trash. */
  readonly pending: DeletedVolumeList['pending'];
}

const OLD_PEER =
  'the peer runs a release that has no trash: upgrade it, or ask another one with --peer';

/** Asks every zone, or only one. Throws if the session's own zone fails. */
export async function askZones<T>(
  { client, inZone, isOneZone }: TrashContext,
  ask: (client: Client) => Promise<T>,
): Promise<ZoneResults<T>> {
  const value = await ask(client).catch((error: unknown) => {
    throw isNotFound(error) ? refused(`Cannot use the trash: ${OLD_PEER}.`) : error;
  });
  const known = isOneZone ? [] : await knownZones(client);
  const own = known.length > 1 ? ownZoneOf(known) : undefined;
  const others = known.length > 1 ? known.filter((zone) => zone !== own) : [];
  const outcomes = await Promise.all(
    others.map(async ({ metadata: { name: zone } }) => {
      try {
        const there = await inZone(zone);
        return { zone, isOwn: false, client: there, value: await ask(there) };
      } catch (error) {
        const why = isNotFound(error) ? OLD_PEER : asFailure(error).message.replace(/\.$/, '');
        return `zone ${zone}: ${why}`;
      }
    }),
  );
  return {
    results: [
      { zone: own?.metadata.name ?? '', isOwn: true, client, value },
      ...outcomes.filter((outcome) => typeof outcome !== 'string'),
    ],
    failures: outcomes.filter((outcome) => typeof outcome === 'string'),
  };
}

export const placeOf = (zone: string, node: string): string => (zone ? `${zone}/${node}` : node);

export async function readTrash(context: TrashContext): Promise<Trash> {
  const { results, failures } = await askZones(context, (client) =>
    client.api.deletedVolumes.listing({ isOfOwnZone: true }),
  );
  const copies = results.flatMap(({ zone, client, value }) =>
    value.items.map((volume) => ({ ...volume, zone, listedMs: client.clock.wallMs() })),
  );
  const machines = results.flatMap(({ zone, value }) =>
    value.unknown.map(({ node, why }) => `machine ${placeOf(zone, node)}: ${why}`),
  );
  const pending = results.flatMap(({ value }) =>
    value.pending.filter(({ node }) => !value.unknown.some((machine) => machine.node === node)),
  );
  const unknown = [...failures, ...machines];
  return {
    copies: newestFirst(copies),
    zones: results,
    unknown,
    lacksZones: failures.length > 0,
    pending,
  };
}

export const unknownText = ({ unknown }: Pick<Trash, 'unknown'>): string =>
  unknown.map((what) => warningLine('unknown-state', `the copies are unknown in ${what}`)).join('');

const timeOf = (text: string | undefined): number => Date.parse(text ?? '') || 0;

/** Compares two copies of one volume. When a copy was deleted says little: its machine may have been off. */
const byNewestData = ({ status: a }: Copy, { status: b }: Copy): number =>
  Number(a.role === 'outdated-replica') - Number(b.role === 'outdated-replica') ||
  b.epoch - a.epoch ||
  Number(a.role === 'standby') - Number(b.role === 'standby') ||
  timeOf(b.snapshotAt) - timeOf(a.snapshotAt) ||
  timeOf(b.deletedAt) - timeOf(a.deletedAt);

/** Of the volumes that one name had in turn, that of the latest claim comes first. Pure. */
export function newestFirst(copies: readonly Copy[]): readonly Copy[] {
  const volumes = [...Map.groupBy(copies, ({ status }) => status.volume).values()].map(
    (ofVolume) => {
      const created = ofVolume.flatMap(({ status }) => status.origin?.details?.createdMs ?? []);
      const seen = ofVolume.map(({ status }) => timeOf(status.snapshotAt ?? status.deletedAt));
      return {
        copies: ofVolume.toSorted(byNewestData),
        sinceMs: created.length > 0 ? Math.max(...created) : Math.min(...seen),
        untilMs: Math.max(...seen),
      };
    },
  );
  return volumes
    .toSorted((a, b) => b.sinceMs - a.sinceMs || b.untilMs - a.untilMs)
    .flatMap((volume) => volume.copies);
}

export const isCopyOf = ({ status: { origin } }: Copy, namespace: string, claim: string): boolean =>
  origin?.namespace === namespace && origin.claim === claim;

export const claimOfCopy = ({ status: { origin, volume } }: Copy): string =>
  origin === undefined ? volume : `${origin.namespace}/${origin.claim}`;

export function contentText({ status, listedMs }: Copy): string {
  const { role, snapshotAt, undeletingAs } = status;
  if (undeletingAs !== undefined) return `being undeleted as ${undeletingAs}`;
  const taken = snapshotAt === undefined ? '' : `, as of ${agoText(snapshotAt, listedMs)} ago`;
  return `${role.replace('-', ' ')}${taken}`;
}

export const copyText = (copy: Copy): string =>
  `copy ${copy.status.id} on ${placeOf(copy.zone, copy.status.node)} (${contentText(copy)}; deleted ${agoText(copy.status.deletedAt, copy.listedMs)} ago)`;

/** Throws if no machine that responded has the copy. */
export function copyWithId(trash: Pick<Trash, 'copies'>, id: string): Copy {
  const found = trash.copies.find(({ status }) => status.id === id);
  if (found !== undefined) return found;
  throw refused(`The trash has no copy ${JSON.stringify(id)}. \`skein volumes trash\` lists them.`);
}

export const zoneOfCopy = ({ zones }: Trash, copy: Copy): ZoneClient =>
  zones.find(({ zone }) => zone === copy.zone)!;

/** The copies of a namespace; of all for undefined. */
export const copiesIn = ({ copies }: Trash, namespace: string | undefined): readonly Copy[] =>
  copies.filter(({ status }) => namespace === undefined || status.origin?.namespace === namespace);

export const copyLine = (copy: Copy): string => `${claimOfCopy(copy)}: ${copyText(copy)}\n`;

const NAMES_LIMIT = 5;

/** The line of `skein volumes` about the trash. Empty if it has nothing of the namespace; of any, for ''. */
export function trashNote({ copies }: Pick<Trash, 'copies'>, namespace: string): string {
  const shown = copies.filter(({ status }) => [status.origin?.namespace, ''].includes(namespace));
  const names = [...new Set(shown.map(claimOfCopy))];
  if (names.length === 0) return '';
  const more = names.length > NAMES_LIMIT ? ` and ${names.length - NAMES_LIMIT} more` : '';
  return `The trash has deleted data of ${names.slice(0, NAMES_LIMIT).join(', ')}${more}: see \`skein volumes trash\`.\n`;
}
