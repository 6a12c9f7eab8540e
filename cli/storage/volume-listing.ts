// Lists claims with their reports and used bytes, each from the zone that has its data.

import type { InstantAnswer } from '../client/instant-query.ts';
import { volumeReports } from './volume-reports.ts';
import { CLAIM_USAGE_PATH, claimUsage } from './claim-usage.ts';
import type { Client } from '../client/client.ts';
import type { Session } from '../client/session.ts';
import type { VolumeReport } from '../../actors/index.ts';

export interface ListedVolume extends VolumeReport {
  readonly status: VolumeReport['status'] & { readonly usedBytes: number | undefined };
}

const idOf = ({ metadata }: VolumeReport): string => `${metadata.namespace}/${metadata.name}`;

async function listIn(client: Client, namespace: string): Promise<readonly ListedVolume[]> {
  const [reports, usage] = await Promise.all([
    volumeReports(client, namespace),
    client.json<InstantAnswer>({ path: CLAIM_USAGE_PATH, isQuiet: true }).catch(() => undefined),
  ]);
  const used = claimUsage(usage);
  return reports.map((volume) => ({
    ...volume,
    status: { ...volume.status, usedBytes: used.get(idOf(volume)) },
  }));
}

/** Only the zone that has a claim's data knows its machine, use and backups. */
export async function listVolumes(
  { client, inZone }: Pick<Session, 'client' | 'inZone'>,
  namespace: string,
): Promise<readonly ListedVolume[]> {
  const own = await listIn(client, namespace);
  const places = new Set(
    own.flatMap(({ metadata, status }) =>
      status.otherZone === undefined ? [] : `${status.otherZone}/${metadata.namespace}`,
    ),
  );
  const listed = new Map(own.map((volume) => [idOf(volume), volume]));
  for (const place of places) {
    const [otherZone = '', spread = ''] = place.split('/');
    const there = await inZone(otherZone)
      .then((other) => listIn(other, spread))
      .catch(() => []);
    for (const volume of there.filter(({ status }) => status.otherZone === undefined)) {
      if (listed.get(idOf(volume))?.status.otherZone !== undefined || !listed.has(idOf(volume)))
        listed.set(idOf(volume), { ...volume, status: { ...volume.status, otherZone } });
    }
  }
  return [...listed].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, volume]) => volume);
}
