// Imports files into a claim, and exports them as a tar archive, while the claim's pods are stopped.

import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import {
  hasFiles,
  type ArchiveSource,
  exportArchive,
  importArchive,
  volumeOwner,
} from './claim-transfer.ts';
import type { FileOwner } from './file-owners.ts';
import { COMPLETE, contentPatch } from './content-state.ts';
import type { NamedClaim } from './claim-pods.ts';
import type { OperationContext } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';
import { type TransferPod, type TransferTarget, withTransferPod } from './transfer-pod.ts';
import { checkedArchive } from './tar-entries.ts';
import { checkedStream, folderSource, isFolder } from './archive-sources.ts';
import { refused } from '../shell/failure.ts';
import { replaceFile } from '../../runtime/index.ts';
import { withProgressBar } from '../output/progress-bar.ts';
import { isInOtherZone } from './claim-zone.ts';

const COMPRESSED = /\.t?gz$/;

/** Refuses a claim that does not exist. `isRead` also refuses one that has no volume yet. */
async function targetOf(
  { client, terminal }: OperationContext,
  { namespace, name: claim }: NamedClaim,
  isRead: boolean,
): Promise<TransferTarget> {
  // The list for an empty namespace has the claims of all namespaces.
  const items = namespace === '' ? [] : await client.api.persistentVolumeClaims(namespace).list();
  const found = items.find(({ metadata }) => metadata.name === claim);
  const names = items.map(({ metadata }) => metadata.name).join(', ') || 'none';
  if (found === undefined)
    throw refused(
      `Namespace ${namespace} has no claim ${JSON.stringify(claim)}; it has ${names}. Name another namespace with -n, or deploy first.`,
    );
  if (found.metadata.deletionTimestamp !== undefined)
    throw refused(
      `Claim ${claim} is being deleted, so no pod can mount it. Retry with a new claim.`,
    );
  if (isRead && found.spec?.volumeName === undefined && !isInOtherZone(found))
    throw refused(`Claim ${claim} has no volume yet, so there is nothing to export.`);
  return { client, namespace, claim, interrupted: terminal.interrupted };
}

/** A folder, an archive, or standard input for `-`. */
export function openSource(terminal: Terminal, given: string): ArchiveSource {
  if (given === '-')
    return {
      sizeBytes: undefined,
      read: () => checkedStream(terminal.input as AsyncIterable<Buffer>, 'Standard input'),
    };
  const path = resolve(terminal.directory, given);
  if (!existsSync(path)) throw refused(`There is no folder or archive ${given}.`);
  if (isFolder(path)) return folderSource(path, given);
  return {
    sizeBytes: COMPRESSED.test(path) ? undefined : statSync(path).size || undefined,
    read: () => checkedStream(createReadStream(path), given),
  };
}

export interface ImportOptions {
  readonly source: ArchiveSource;
  /** Without it, a volume that has files is refused. */
  readonly replaces: boolean;
  /** For the files of a folder. Default: their own owners, or the volume's if they have none. */
  readonly owner?: FileOwner | undefined;
}

export async function importVolume(
  context: OperationContext,
  claim: NamedClaim,
  { source, replaces, owner }: ImportOptions,
): Promise<void> {
  const { client, terminal } = context;
  await withTransferPod(await targetOf(context, claim, false), async (pod) => {
    if (!replaces && (await hasFiles(pod)))
      throw refused(
        `Volume ${claim.name} has files. Add --replace to delete them; \`skein volumes export\` saves them first.`,
      );
    const inherited =
      owner === undefined && source.lacksOwners === true ? await volumeOwner(pod) : undefined;
    if (inherited !== undefined)
      terminal.err(
        `The files get the volume's owner, ${inherited.uid}:${inherited.gid}, because containers do not see theirs. --owner names another.\n`,
      );
    await importArchive(
      pod,
      withProgressBar(source.read(owner ?? inherited), terminal, claim.name, source.sizeBytes),
    );
  });
  await client.api
    .persistentVolumeClaims(claim.namespace)
    .patch(claim.name, contentPatch(COMPLETE));
}

/** Resolves when `write` has consumed a complete archive. */
async function exportThrough(
  pod: TransferPod,
  write: (archive: AsyncIterable<Uint8Array>) => Promise<void>,
): Promise<void> {
  const out = new PassThrough();
  await Promise.all([
    exportArchive(pod, out).then(
      () => out.end(),
      (error: Error) => out.destroy(error),
    ),
    write(checkedArchive(out, 'The export', () => undefined)),
  ]);
}

/** Writes to standard output if there is no `path`. */
export async function exportVolume(
  context: OperationContext,
  claim: NamedClaim,
  path: string | undefined,
): Promise<void> {
  const { terminal } = context;
  await withTransferPod(await targetOf(context, claim, true), (pod) =>
    exportThrough(pod, (archive) => {
      const chunks = Readable.from(withProgressBar(archive, terminal, claim.name));
      if (path === undefined) return pipeline(chunks, terminal.outStream, { end: false });
      // The file gets its name only when it is complete.
      return replaceFile(path, (draft) =>
        pipeline(
          chunks,
          COMPRESSED.test(path) ? createGzip() : new PassThrough(),
          createWriteStream(draft, { mode: 0o600, flush: true }),
        ),
      );
    }),
  );
}
