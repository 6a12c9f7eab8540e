// Copies the data folders of a Compose project into their new volumes, once.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { withProgressBar } from '../../output/progress-bar.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { folderSource } from '../../storage/archive-sources.ts';
import { hasFiles, importArchive } from '../../storage/claim-transfer.ts';
import {
  acceptContentCommand,
  COMPLETE,
  contentStateOf,
  PENDING,
} from '../../storage/content-state.ts';
import { withTransferPod } from '../../storage/transfer-pod.ts';
import type { AppService, DataFolder, KubeObject } from '../translate/context.ts';
import { mountSetting } from '../translate/extension.ts';
import { folderOwner } from './folder-owner.ts';
import type { ProjectObjects } from './project-objects.ts';
import { warningLine } from '../../shell/warnings.ts';

/** Only a recorded success counts: whatever else has happened to the claim, its copy is still due. */
export const isCopyDue = (claim: KubeObject | undefined): boolean =>
  (claim && contentStateOf(claim))?.startsWith(COMPLETE) !== true;

/** Throws if the folder's copy is due, but the folder is in use, is unreadable, or has gone since a failed attempt. */
export function checkFolder(
  { path, shown, exists }: DataFolder,
  claim: KubeObject | undefined,
  namespace: string,
): void {
  if (exists && isCopyDue(claim)) folderSource(path, shown);
  if (exists || claim === undefined || contentStateOf(claim) !== PENDING) return;
  const { name } = claim.metadata;
  throw refused(
    `The copy of ${shown} into volume ${name} has not finished, and ${shown} does not exist here. Deploy where it exists, or go on without it: ${acceptContentCommand(namespace, name)}`,
  );
}

export const copiedState = ({ fingerprint }: DataFolder): string => `${COMPLETE}:${fingerprint}`;

/** A user who edits the folder probably expects the service to see that. */
export function staleCopyWarning(
  folder: DataFolder,
  claim: KubeObject,
  namespace: string,
): string | undefined {
  const state = contentStateOf(claim) ?? '';
  if (
    folder.fingerprint === '' ||
    !state.startsWith(`${COMPLETE}:`) ||
    state === copiedState(folder)
  )
    return undefined;
  const { shown } = folder;
  const { name } = claim.metadata;
  return `${shown} has changed since it became volume ${name}, and is not copied again. If it is configuration, set ${mountSetting('PATH', 'config')}. To replace the volume's data, run \`skein volumes import ${name} FOLDER -n ${namespace} --replace\`.`;
}

export interface FolderCopy {
  readonly objects: ProjectObjects;
  /** Those that may mount the folder. */
  readonly services: readonly AppService[];
  readonly placement: Pick<PodSpec, 'affinity' | 'volumes'>;
  readonly interrupted: AbortSignal;
  readonly terminal: Terminal | undefined;
}

/** Never replaces files: they may be all that is left of the data. */
export async function copyFolder(
  { path, shown, claim: { metadata } }: DataFolder,
  { objects, services, placement, interrupted, terminal }: FolderCopy,
): Promise<void> {
  const claim = metadata.name;
  const { client, namespace } = objects;
  const { read, sizeBytes, lacksOwners } = folderSource(path, shown);
  const { owner, warning } =
    lacksOwners === true ? await folderOwner(objects, services, claim, interrupted) : {};
  if (warning !== undefined) terminal?.err(warningLine('volume-content', warning));
  await withTransferPod({ client, namespace, claim, interrupted, placement }, async (pod) => {
    if (await hasFiles(pod))
      throw refused(
        `Volume ${claim} has files, but no copy of ${shown} is known to have finished. Replace them with \`skein volumes import ${claim} FOLDER -n ${namespace} --replace\`, or keep them with \`${acceptContentCommand(namespace, claim)}\`.`,
      );
    await importArchive(
      pod,
      terminal ? withProgressBar(read(owner), terminal, shown, sizeBytes) : read(owner),
    );
  });
  terminal?.out(`copied ${shown} into volume ${claim}\n`);
}
