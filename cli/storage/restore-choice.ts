// The prompts of `skein up --restore`: the passphrase, and the confirmation that the old machines are gone.

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { HostOptions } from '../../actors/index.ts';
import type { Invocation } from '../shell/command.ts';
import type { FlagDefinitions } from '../shell/flags.ts';
import { confirm } from '../shell/confirmation.ts';
import { wrongUsage } from '../shell/failure.ts';
import { neededPassphrase, passphraseFlag } from './passphrase-flags.ts';
import { hasData } from './claim-data.ts';

export const restoreFlags: FlagDefinitions = {
  restore: {
    value: 'FILE',
    help: 'restore a lost cluster from a backup',
  },
  ...passphraseFlag,
  yes: { help: 'with --restore: confirm that the old machines are permanently gone' },
};

const QUESTION =
  'If one of them is still running, single-writer pods will run twice.\n' +
  'Are all of them permanently gone? Type yes: ';

/**
 * Adds the answers for --restore to the options. A data directory that already has a member needs neither passphrase
 * nor confirmation.
 */
export async function withRestoration(
  invocation: Invocation,
  options: HostOptions,
): Promise<HostOptions> {
  const restore = await restoreChoice(invocation, options);
  return restore === undefined ? options : { ...options, restore };
}

async function restoreChoice(
  invocation: Invocation,
  { dataDirectory, join: joining }: HostOptions,
): Promise<HostOptions['restore']> {
  const { args, terminal } = invocation;
  const given = args.text('restore');
  if (given === undefined) return undefined;
  if (joining !== undefined) {
    throw wrongUsage(
      'A cluster is restored on one peer, and the others join it afterwards: omit --join or the address.',
      'up',
    );
  }
  const file = resolve(terminal.directory, given);
  if (existsSync(join(dataDirectory, 'membership.json'))) return { file };
  const { checkBackup, homeNamespacesIn, readBackupLabel } = await import('../../actors/index.ts');
  const { cluster, zone, createdAt } = await readBackupLabel(file);
  const passphrase = await neededPassphrase(args, terminal);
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
  if (args.isSet('yes') !== true) await agree(invocation);
  return { file, passphrase };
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

async function agree({ terminal }: Invocation): Promise<void> {
  if (!terminal.isInteractive) {
    throw wrongUsage(
      'Cannot ask for confirmation without a terminal: add --yes if the old machines are gone.',
      'up',
    );
  }
  await confirm(terminal, QUESTION);
}
