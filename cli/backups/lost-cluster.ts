// Prepares the restore of a lost cluster: shows what would come back, and makes the files that its first peer needs.

import { claimFileName, readBackupLabel } from '../../actors/index.ts';
import { hasImage, imagesIn } from './backup-images.ts';
import { restoreArgumentsOf, type Backup } from './opened-backup.ts';

export const STATE_FILE = 'state.backup';
/** Among the stand-ins for a backup's claims: the command that has made them fills the claims. */
export const STAND_IN_MARKER = 'stand-ins+';
const READ_BYTES = 8 << 20;

const section = (title: string, names: readonly string[]): string =>
  names.length === 0 ? '' : `${title}:\n${names.map((name) => `  ${name}\n`).join('')}`;

function contentsText(backup: Backup): string {
  const { claims } = backup.manifest;
  const saved = claims.filter((claim) =>
    backup.copies.has(claimFileName(...(claim.split('/') as [string, string]))),
  );
  return [
    section(
      `The backup has the data of these claims. If it was on a disk of these machines, their pods wait until \`skein restore ${restoreArgumentsOf(backup)} --volumes\` has filled them`,
      saved,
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

const zonesText = (zone: string, namespaces: readonly string[]): string =>
  namespaces.length === 0
    ? ''
    : `This zone was the home zone of these namespaces: ${namespaces.join(', ')}. Other zones keep their newer state until you choose:\n` +
      `  to keep it: skein evacuate ${zone}, and after the namespaces have moved, skein zones open ${zone}\n` +
      '  to roll it back: skein zones accept NAMESPACE, in each other zone\n' +
      'Zones that still run release 0.2.0 roll back at once: upgrade them first.\n';

/** What would come back, for the user who must confirm it. */
export async function restorationText(backup: Backup): Promise<string> {
  const { cluster, zone, createdAt } = await readBackupLabel(backup.file);
  const machines = backup.manifest.peers.map(
    ({ name, addresses }) => `${name} ${addresses.join(' ')}`,
  );
  const title = `Cluster ${cluster} will be restored as of ${createdAt}, without its old machines`;
  return section(title, machines) + contentsText(backup) + zonesText(zone, backup.federation.home);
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
export const standInsOf = ({ copies }: Backup): readonly string[] => [
  STAND_IN_MARKER,
  ...copies.keys(),
];
