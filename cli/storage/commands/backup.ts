// `skein backup`: writes the whole state of the running cluster and its keys to one encrypted file.
//
//   FILE.part --complete, synced, read back with the passphrase--> FILE

import { createWriteStream, existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { replaceFile } from '../../../runtime/index.ts';
import type { Client } from '../../client/client.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { asFailure, EXIT, refused, unreachablePeer, wrongUsage } from '../../shell/failure.ts';
import { givenPassphrase, passphraseFlag } from '../passphrase-flags.ts';
import { boundClaims, remoteClaims, saveClaims } from '../claim-data.ts';
import type { SavedClaim } from '../frozen-claim.ts';
import { assertFreezeHasVolumes, volumeFlags } from '../volume-flags.ts';

const BACKUPS_PATH = '/apis/skein.dev/v1/backups';

/** The peer's code is loaded only when needed, since the import loads all of it. */
const load = () => import('../../../actors/index.ts');

async function backup(invocation: Invocation): Promise<number> {
  const { args, terminal, session } = invocation;
  const [name, ...more] = args.positionals;
  if (name === undefined || more.length > 0) throw wrongUsage('Name one file to write.', 'backup');
  assertFreezeHasVolumes(args, 'backup');
  const path = resolve(terminal.directory, name);
  const { lockFor, newPassphrase, readBackupLabel } = await load();
  if (existsSync(path)) {
    await readBackupLabel(path).catch(() => {
      throw refused(
        `${name} exists and is not a backup, so it was not overwritten. Choose another name.`,
      );
    });
  }
  const given = await givenPassphrase(args, terminal);
  const passphrase = given ?? newPassphrase();
  const lock = await lockFor(passphrase);
  const { client } = await session();
  await fetchTo(path, client, lock, terminal.interrupted, passphrase);

  const { cluster, createdAt, revision } = await readBackupLabel(path);
  terminal.err(`${name} holds cluster ${cluster} as of ${createdAt}, revision ${revision}.\n`);
  try {
    const claims = await boundClaims(client);
    if (args.isSet('volumes') !== true) {
      terminal.err(whatIsMissing(claims));
      return EXIT.done;
    }
    const all = [...claims, ...(await remoteClaims(client, claims))];
    const { failed, skipped } = await saveClaims(invocation, path, all, passphrase);
    terminal.err(whatIsMissing([...failed, ...skipped]));
    return failed.length > 0 ? EXIT.refused : EXIT.done;
  } finally {
    // The file has replaced any earlier backup, so its passphrase is needed whatever fails afterwards.
    if (given === undefined) {
      terminal.err(
        'Only this passphrase opens the backup. It is not stored anywhere: keep it in a safe place.\n',
      );
      terminal.out(`${passphrase}\n`);
    }
  }
}

/** The file gets its final name only when it is complete. */
async function fetchTo(
  path: string,
  client: Client,
  lock: object,
  signal: AbortSignal,
  passphrase: string,
): Promise<void> {
  const body = { apiVersion: 'skein.dev/v1', kind: 'Backup', spec: { lock } };
  try {
    const response = await client.stream({ method: 'POST', path: BACKUPS_PATH, body }, signal);
    await replaceFile(path, async (temporary) => {
      await pipeline(response, createWriteStream(temporary, { mode: 0o600, flush: true }), {
        signal,
      });
      const { checkBackup } = await load();
      await checkBackup(temporary, passphrase);
    });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ECONNRESET' && code !== 'ERR_STREAM_PREMATURE_CLOSE') throw asFailure(error);
    throw unreachablePeer(
      'The peer closed the connection before the backup was complete, which happens when the download stalls for a minute: ' +
        'nothing was written.',
    );
  }
}

function whatIsMissing(claims: readonly SavedClaim[]): string {
  const names = claims.map(({ namespace, name }) => `${namespace}/${name}`);
  const data = names.length === 0 ? '' : `, and the data of these claims: ${names.join(', ')}`;
  return `Not included: images, logs${data}.\n`;
}

export const backupCommand: Command = {
  name: 'backup',
  summary: 'Write the whole cluster to an encrypted file',
  usage: 'FILE',
  flags: {
    ...volumeFlags,
    ...passphraseFlag,
  },
  asksPeer: true,
  examples: [
    'skein backup cluster.backup > passphrase',
    'skein backup cluster.backup --passphrase-file passphrase',
    'skein backup cluster.backup --volumes --freeze > passphrase',
  ],
  run: backup,
};
