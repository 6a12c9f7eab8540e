// Writes a backup: the whole state of the running cluster and its keys in one encrypted file, and the data of claims.
//
//   FILE.part --complete, synced, read back with the passphrase--> FILE

import { createWriteStream, existsSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import type { OperationContext } from '../client/session.ts';
import { saveImages } from './backup-images.ts';
import { type SaveOptions, boundClaims, remoteClaims, saveClaims } from './claim-saving.ts';
import type { StorageContext } from '../storage/storage-context.ts';
import { asFailure, refused, unreachablePeer } from '../shell/failure.ts';
import { replaceFile } from '../../runtime/index.ts';
import { readBackupLabel, checkBackup } from '../../actors/index.ts';
import type { SavedClaim } from './frozen-claim.ts';

export interface BackupOptions {
  readonly path: string;
  readonly passphrase: string;
  /** Derived from the passphrase, which the peer never sees. */
  readonly lock: object;
  /** Runs when the new file is complete. If it throws, an earlier backup stays. */
  readonly beforeReplacing: () => Promise<void>;
}

/** Refuses a path that has another file than a backup. */
export async function assertReplaceable(path: string, shown: string): Promise<void> {
  if (!existsSync(path)) return;
  await readBackupLabel(path).catch(() => {
    throw refused(
      `${shown} exists and is not a backup, so it was not overwritten. Choose another name.`,
    );
  });
}

/** The file gets its final name only when it is complete. */
export async function writeBackup(
  { client, terminal }: OperationContext,
  { path, passphrase, lock, beforeReplacing }: BackupOptions,
): Promise<void> {
  const signal = terminal.interrupted;
  const { backups } = client.api;
  const body = { apiVersion: backups.apiVersion, kind: backups.kind, spec: { lock } };
  try {
    const response = await client.stream({ method: 'POST', path: backups.path(), body }, signal);
    await replaceFile(path, async (temporary) => {
      await pipeline(response, createWriteStream(temporary, { mode: 0o600, flush: true }), {
        signal,
      });
      await checkBackup(temporary, passphrase);
      await beforeReplacing();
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

/** Saves the data of all claims and the images of workloads beside a backup that has been written. */
export async function backUpVolumes(
  context: StorageContext,
  options: SaveOptions,
): Promise<{ readonly unsaved: readonly SavedClaim[]; readonly failedImages: readonly string[] }> {
  const bound = await boundClaims(context.client);
  const remote = await remoteClaims(context.client, bound);
  const unsaved = await saveClaims(context, [...bound, ...remote], options);
  const { images = [] } = await checkBackup(options.backup, options.seal.passphrase);
  return { unsaved, failedImages: await saveImages(context, images, options) };
}
