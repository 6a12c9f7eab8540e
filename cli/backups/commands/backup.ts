// `skein backup`: writes the whole state of the running cluster and its keys to one encrypted file.

import { resolve } from 'node:path';
import type { Command, Invocation } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { givenPassphrase, passphraseFlag, printPassphrase } from '../passphrase-flags.ts';
import { boundClaims } from '../claim-saving.ts';
import type { SavedClaim } from '../frozen-claim.ts';
import { freezingOf, volumeFlags, includesVolumes } from '../volume-flags.ts';
import { assertReplaceable, backUpVolumes, writeBackup } from '../backup.ts';
import { lockFor, newPassphrase, readBackupLabel } from '../../../actors/index.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

async function backup({ args, terminal, session }: Invocation): Promise<number> {
  const name = onlyArgument(args, 'Name one file to write.');
  const hasVolumes = includesVolumes(args) ?? true;
  const freezing = freezingOf(args);
  const path = resolve(terminal.directory, name);
  await assertReplaceable(path, name);
  const given = await givenPassphrase(args, terminal);
  const passphrase = given ?? newPassphrase();
  const lock = await lockFor(passphrase);
  const context = { ...(await session()), terminal };
  const beforeReplacing = async (): Promise<void> => {
    if (given !== undefined) return;
    await printPassphrase(terminal, passphrase);
    terminal.err(
      'Only this passphrase opens the backup. It is not stored anywhere: keep it in a safe place.\n',
    );
  };
  await writeBackup(context, { path, passphrase, lock, beforeReplacing });

  const label = await readBackupLabel(path);
  const { cluster, createdAt, revision } = label;
  terminal.err(`${name} holds cluster ${cluster} as of ${createdAt}, revision ${revision}.\n`);
  if (!hasVolumes) {
    terminal.err(whatIsMissing('images', await boundClaims(context.client)));
    return EXIT.done;
  }
  const seal = { label, lock, passphrase };
  const { unsaved, failedImages } = await backUpVolumes(context, {
    backup: path,
    seal,
    ...freezing,
  });
  terminal.err(whatIsMissing(['images of registries', ...failedImages].join(', '), unsaved));
  return unsaved.length + failedImages.length > 0 ? EXIT.refused : EXIT.done;
}

function whatIsMissing(images: string, claims: readonly SavedClaim[]): string {
  const names = claims.map(({ namespace, name }) => `${namespace}/${name}`);
  const data = names.length === 0 ? '' : `, and a usable copy of these claims: ${names.join(', ')}`;
  return `Not included: ${images}, logs${data}.\n`;
}

export const backupCommand: Command = {
  name: 'backup',
  summary: 'Write the whole cluster to an encrypted file, and its volumes to FILE.volumes',
  usage: 'FILE',
  flags: {
    ...volumeFlags,
    ...passphraseFlag,
  },
  asksPeer: true,
  examples: [
    'skein backup cluster.backup >> passphrase',
    'skein backup cluster.backup --passphrase-file passphrase',
    'skein backup objects.backup --no-volumes >> passphrase',
  ],
  run: backup,
};
