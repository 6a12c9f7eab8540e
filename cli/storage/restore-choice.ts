// Shows what `skein up --restore` would bring back from a backup, before the user chooses to go on.

import { hasData } from './claim-data.ts';
import type { Terminal } from '../shell/terminal.ts';
import { checkBackup, homeNamespacesIn, readBackupLabel } from '../../actors/index.ts';

/** Checks the backup and describes it. Resolves with the passphrase, which is asked for only if the file is a backup. */
export async function previewRestoration(
  terminal: Terminal,
  file: string,
  given: string,
  askPassphrase: () => Promise<string>,
): Promise<string> {
  const { cluster, zone, createdAt } = await readBackupLabel(file);
  const passphrase = await askPassphrase();
  const { peers, claims } = await checkBackup(file, passphrase);
  const machines = peers
    .map(({ name, addresses }) => `  ${name} ${addresses.join(' ')}\n`)
    .join('');
  terminal.err(
    `Cluster ${cluster} will be restored as of ${createdAt}, without its old machines:\n`,
  );
  terminal.err(machines);
  terminal.err(claimsText(given, file, claims));
  terminal.err(zonesText(zone, await homeNamespacesIn(file, passphrase)));
  return passphrase;
}

/** `claims` are NAMESPACE/NAME. */
function claimsText(given: string, file: string, claims: readonly string[]): string {
  const saved = claims.filter((claim) => {
    const [namespace = '', name = ''] = claim.split('/');
    return hasData(file, { namespace, name });
  });
  const section = (title: string, names: readonly string[]): string =>
    names.length === 0 ? '' : `${title}:\n${names.map((name) => `  ${name}\n`).join('')}`;
  return (
    section(
      `The backup has the data of these claims. If it was on a disk of these machines, their pods wait until \`skein restore ${given} --volumes\` has filled them`,
      saved,
    ) +
    section(
      `These claims have no file in ${given}.volumes. If their data was on a disk of these machines, they start empty`,
      claims.filter((claim) => !saved.includes(claim)),
    )
  );
}

const zonesText = (zone: string, namespaces: readonly string[]): string =>
  namespaces.length === 0
    ? ''
    : `This zone was the home zone of these namespaces: ${namespaces.join(', ')}. Other zones keep their newer state until you choose:\n` +
      `  to keep it: skein evacuate ${zone}, and after the namespaces have moved, skein zones open ${zone}\n` +
      '  to roll it back: skein zones accept NAMESPACE, in each other zone\n' +
      'Zones that still run release 0.2.0 roll back at once: upgrade them first.\n';
