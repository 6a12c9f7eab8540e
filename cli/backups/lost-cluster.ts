// Prepares the restore of a lost cluster: shows what would come back, and makes the files that its first peer needs.

import { ALL_ZONES_MARKER, claimFileName, readBackupLabel } from '../../actors/index.ts';
import type { ClaimCopy } from './backup-choice.ts';
import { hasImage, imagesIn } from './backup-images.ts';
import { namespacesOfOtherZones, type LostCluster } from './lost-zones.ts';
import { restoreArgumentsOf, timeText, type Backup } from './opened-backup.ts';
import { passedOverText } from './usable-backup.ts';

export const STATE_FILE = 'state.backup';
/** Among the stand-ins for a backup's claims: the command that has made them fills the claims. */
export const STAND_IN_MARKER = 'stand-ins+';
const READ_BYTES = 8 << 20;

const section = (title: string, names: readonly string[]): string =>
  names.length === 0 ? '' : `${title}:\n${names.map((name) => `  ${name}\n`).join('')}`;

export function contentsText(backup: LostCluster): string {
  const { manifest, federation, lostZones = [] } = backup;
  const ofOtherZones = lostZones
    .flatMap((zone) => zone.manifest.claims)
    .filter((claim) => federation.spread.some((namespace) => claim.startsWith(`${namespace}/`)));
  const claims = [...new Set([...manifest.claims, ...ofOtherZones])];
  const copyOf = (claim: string): ClaimCopy | undefined =>
    backup.copies.get(claimFileName(...(claim.split('/') as [string, string])));
  const saved = claims.filter((claim) => copyOf(claim) !== undefined);
  const withAge = (claim: string): string => {
    const { backup: holder, timeMs, isLeftOver, isTorn } = copyOf(claim)!;
    const isOwn = holder === backup.chosen.name && !isLeftOver;
    return `${claim}${isOwn ? '' : `, as of ${timeText(timeMs)}`}${isTorn ? ' (torn)' : ''}`;
  };
  return [
    section(
      `The backup has the data of these claims. If it was on a disk of these machines, their pods wait until they are filled. What this command leaves is filled by \`skein restore ${restoreArgumentsOf(backup)} --volumes\``,
      saved.map(withAge),
    ),
    section(
      `These claims have no file in ${backup.file.path}.volumes. If their data was on a disk of these machines, they start empty`,
      claims.filter((claim) => !saved.includes(claim)),
    ),
    section(
      'The backup lacks these images: deploy or load them again',
      imagesIn(backup)
        .filter((image) => !hasImage(backup, image))
        .map(({ name }) => name),
    ),
  ].join('');
}

export const otherNamespacesText = (backup: LostCluster): string =>
  section(
    'Other zones had namespaces of their own. Restore those that you need afterwards',
    namespacesOfOtherZones(backup).map(
      ({ path, namespace }) => `skein restore ${path} -n ${namespace}`,
    ),
  );

const lostZonesText = ({ federation: { otherZones } }: Backup): string =>
  otherZones.length === 0
    ? ''
    : `These zones are given up too: ${otherZones.join(', ')}. Their spread namespaces will run in this cluster alone.\n`;

const homeText = (zone: string, namespaces: readonly string[]): string =>
  namespaces.length === 0
    ? ''
    : `This zone was the home zone of these namespaces: ${namespaces.join(', ')}. Other zones keep their newer state until you choose:\n` +
      `  to keep it: skein evacuate ${zone}, and after the namespaces have moved, skein zones open ${zone}\n` +
      '  to roll it back: skein zones accept NAMESPACE, in each other zone\n';

const zonesText = (zone: string, { home, otherZones }: Backup['federation']): string =>
  otherZones.length === 0
    ? ''
    : `${homeText(zone, home)}The zone will rejoin ${otherZones.join(', ')}. If all zones are lost, add --all-zones instead.\n`;

/** What would come back, for the user who must confirm it. */
export async function restorationText(backup: LostCluster): Promise<string> {
  const { cluster, zone, createdAt } = await readBackupLabel(backup.file);
  const { lostZones, federation } = backup;
  const machines = [backup, ...(lostZones ?? [])].flatMap(({ manifest }) =>
    manifest.peers.map(({ name, addresses }) => `${name} ${addresses.join(' ')}`),
  );
  const title = `Cluster ${cluster} will be restored as of ${createdAt}, without its old machines`;
  const zones =
    lostZones === undefined
      ? zonesText(zone, federation)
      : lostZonesText(backup) + otherNamespacesText(backup);
  return passedOverText(backup) + section(title, machines) + contentsText(backup) + zones;
}

/** The encrypted file with the cluster's state. */
export async function readStateFile({ file: { source, path } }: Backup): Promise<Buffer> {
  const opened = await source.open(path, 'read');
  try {
    const chunks: Uint8Array[] = [];
    do chunks.push(await opened.read(chunks.length * READ_BYTES, READ_BYTES));
    while (chunks.at(-1)!.length === READ_BYTES);
    return Buffer.concat(chunks);
  } finally {
    await opened.close();
  }
}

/** The first peer lets a claim wait for its data if the folder beside `STATE_FILE` has a file of its name. */
export const standInsOf = ({ copies, lostZones }: LostCluster): readonly string[] => [
  STAND_IN_MARKER,
  ...(lostZones === undefined ? [] : [ALL_ZONES_MARKER]),
  ...copies.keys(),
];
