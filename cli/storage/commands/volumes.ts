// `skein volumes import` and `skein volumes export`: move files into and out of a claim while its pods are stopped.

import { createReadStream, createWriteStream, existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { replaceFile } from '../../../runtime/index.ts';
import type { ApiList } from '../../client/watch.ts';
import { withProgressBar } from '../../output/progress-bar.ts';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { checkedStream, folderSource, isFolder } from '../archive-sources.ts';
import { exportArchive, hasFiles, importArchive, type ArchiveSource } from '../claim-transfer.ts';
import { COMPLETE, contentPatch } from '../content-state.ts';
import { checkedArchive } from '../tar-entries.ts';
import { withTransferPod, type TransferPod, type TransferTarget } from '../transfer-pod.ts';

const COMPRESSED = /\.t?gz$/;

function argumentsOf({ args, command }: Invocation): {
  readonly claim: string;
  readonly path: string;
} {
  const [claim, path, ...more] = args.positionals;
  if (claim === undefined || path === undefined || more.length > 0)
    throw wrongUsage(`Specify ${command.usage}.`, command.name);
  return { claim: claim.replace(/^(pvc|persistentvolumeclaims?)\//, ''), path };
}

const claimsPath = (namespace: string): string =>
  `/api/v1/namespaces/${namespace}/persistentvolumeclaims`;

/** Refuses a claim that does not exist. `isRead` also refuses one that has no volume yet. */
async function targetOf(
  { session, terminal }: Invocation,
  claim: string,
  isRead: boolean,
): Promise<TransferTarget> {
  const { client, namespace } = await session();
  const { items } = await client.json<ApiList>({ path: claimsPath(namespace) });
  const found = items.find(({ metadata }) => metadata?.name === claim);
  const names = items.map(({ metadata }) => metadata?.name).join(', ') || 'none';
  if (found === undefined)
    throw refused(
      `Namespace ${namespace} has no claim ${JSON.stringify(claim)}; it has ${names}. Name another namespace with -n, or deploy first.`,
    );
  if (found.metadata?.deletionTimestamp !== undefined)
    throw refused(
      `Claim ${claim} is being deleted, so no pod can mount it. Retry with a new claim.`,
    );
  const conditions = (found.status?.['conditions'] ?? []) as readonly { readonly type: string }[];
  const isInOtherZone = conditions.some(({ type }) => type === 'skein.dev/OtherZone');
  if (isRead && found.spec?.['volumeName'] === undefined && !isInOtherZone)
    throw refused(`Claim ${claim} has no volume yet, so there is nothing to export.`);
  return { client, namespace, claim, interrupted: terminal.interrupted };
}

function sourceOf(terminal: Terminal, given: string): ArchiveSource {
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

export const volumesImportCommand: Command = {
  name: 'volumes import',
  summary: 'Copy a folder or a tar archive into a claim whose pods are stopped',
  usage: 'CLAIM FOLDER|ARCHIVE|-',
  flags: {
    replace: { help: 'delete the files that the volume has, once the new ones have arrived' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: [
    'skein volumes import uploads ./uploads -n shop',
    'skein volumes import db-data db.tar.gz -n shop --replace',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const { claim, path } = argumentsOf(invocation);
    const source = sourceOf(terminal, path);
    const target = await targetOf(invocation, claim, false);
    await withTransferPod(target, async (pod) => {
      if (args.isSet('replace') !== true && (await hasFiles(pod)))
        throw refused(
          `Volume ${claim} has files. Add --replace to delete them; \`skein volumes export\` saves them first.`,
        );
      await importArchive(pod, withProgressBar(source.read(), terminal, claim, source.sizeBytes));
    });
    await target.client.json({
      method: 'PATCH',
      path: `${claimsPath(target.namespace)}/${claim}`,
      contentType: 'application/merge-patch+json',
      body: contentPatch(COMPLETE),
    });
    terminal.out(`imported ${path === '-' ? 'standard input' : path} into volume ${claim}\n`);
  },
};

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

export const volumesExportCommand: Command = {
  name: 'volumes export',
  summary: 'Save the files of a claim whose pods are stopped as a tar archive',
  usage: 'CLAIM ARCHIVE|-',
  flags: { ...namespaceFlag },
  asksPeer: true,
  examples: ['skein volumes export db-data db.tar.gz -n shop'],
  run: async (invocation) => {
    const { terminal, command } = invocation;
    const { claim, path: given } = argumentsOf(invocation);
    const path = resolve(terminal.directory, given);
    if (given !== '-' && (existsSync(path) || given.endsWith('/') || !isFolder(dirname(path))))
      throw wrongUsage(
        `${given} is not a new file in an existing folder: give a name such as ${claim}.tar.`,
        command.name,
      );
    await withTransferPod(await targetOf(invocation, claim, true), (pod) =>
      exportThrough(pod, (archive) => {
        const chunks = Readable.from(withProgressBar(archive, terminal, claim));
        if (given === '-') return pipeline(chunks, terminal.outStream, { end: false });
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
    if (given !== '-') terminal.out(`exported volume ${claim} to ${given}\n`);
  },
};
