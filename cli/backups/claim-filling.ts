// Writes the files of a backup into the volume of a claim.

import { openVolume, PENDING_RESTORE, type VolumeDataRequest } from '../../actors/index.ts';
import { SkeinError } from '../../runtime/index.ts';
import type { OperationContext } from '../client/session.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import { withMountedClaim, type ClaimMount } from '../storage/claim-holder.ts';
import type { HeldClaim, NamedClaim } from '../storage/claim-pods.ts';
import { claimFileOf, copyWarnings, type Backup } from './opened-backup.ts';

/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;
/** The response to the last chunk waits until all data is on disk. */
const CHUNK_TIMEOUT_MS = 600_000;

/** The files from which a claim is restored: a full backup, and the incremental ones that build on it. */
export interface ClaimChain {
  /** The oldest first. */
  readonly files: readonly Backup['file'][];
  readonly passphrase: string;
  readonly format: 'tar' | 'snapshots' | 'changes';
  /** The time of the newest file, which may be older than its backup: one without volumes leaves the files unchanged. */
  readonly createdAt: string;
  /** 0 if the format does not say. */
  readonly usedBytes: number;
}

function formatOf({
  changes,
  snapshot,
}: Record<'changes' | 'snapshot', object | undefined>): ClaimChain['format'] {
  if (changes !== undefined) return 'changes';
  return snapshot === undefined ? 'tar' : 'snapshots';
}

/** Refuses if a file is missing or has another passphrase, so call it before anything is changed. */
export async function chainOf(backup: Backup, claim: NamedClaim): Promise<ClaimChain> {
  const { passphrase } = backup;
  const read = async (
    file: Backup['file'],
  ): Promise<Pick<Awaited<ReturnType<typeof openVolume>>, 'label' | 'manifest'>> => {
    const opened = await openVolume(file, passphrase);
    await opened.close();
    return opened;
  };
  const files = [claimFileOf(backup, claim)];
  const {
    label,
    manifest: { snapshot, changes },
  } = await read(files[0]!);
  for (let parent = (changes ?? snapshot)?.parent; parent !== undefined;) {
    const file = claimFileOf(backup, claim, parent);
    const missing = refused(
      `${files[0]!.path} is incremental and needs ${file.path}: put the earlier backups of its chain beside it`,
    );
    if (files.some(({ path }) => path === file.path)) throw missing;
    const { manifest } = await read(file).catch((error: unknown) => {
      throw error instanceof SkeinError && error.code === 'not-found'
        ? refused(`${missing.message} (${error.message})`)
        : error;
    });
    files.unshift(file);
    parent = (manifest.changes ?? manifest.snapshot)?.parent;
  }
  return {
    files,
    passphrase,
    format: formatOf({ snapshot, changes }),
    createdAt: label.createdAt,
    usedBytes: changes?.usedBytes ?? 0,
  };
}

async function* contentOf(
  files: ClaimChain['files'],
  passphrase: string,
): AsyncGenerator<Uint8Array> {
  for (const file of files) {
    const { state, close } = await openVolume(file, passphrase);
    try {
      yield* state;
    } finally {
      await close();
    }
  }
}

export interface Upload {
  readonly namespace: string;
  readonly mount: ClaimMount;
  /** For data beside a running application, which a full disk would harm. */
  readonly leavesRoom: boolean;
}

/** Rejects with NotFound, and has no effect, while the volume is not mounted. */
export async function uploadChain(
  { client, terminal }: OperationContext,
  chain: ClaimChain,
  { namespace, mount, leavesRoom }: Upload,
): Promise<void> {
  const { files, passphrase, format, usedBytes } = chain;
  const send = async (
    content: AsyncIterable<Uint8Array>,
    link?: NonNullable<VolumeDataRequest['piece']>['link'],
  ): Promise<void> => {
    let offset = 0;
    const put = async (
      bytes: Buffer,
      isLast: boolean,
      expectedBytes = bytes.length,
    ): Promise<void> => {
      terminal.interrupted.throwIfAborted();
      const neededBytes = leavesRoom ? expectedBytes : undefined;
      const piece = {
        offset,
        data: bytes.toString('base64'),
        isLast,
        link,
        ...(format === 'changes' && { isChanges: true as const }),
        neededBytes,
      };
      await client.api
        .volumeData(namespace)
        .create({ spec: { ...mount, piece } }, { timeoutMs: CHUNK_TIMEOUT_MS });
      offset += bytes.length;
    };
    await put(Buffer.alloc(0), false, usedBytes);
    try {
      let waiting = Buffer.alloc(0);
      for await (const chunk of content) {
        waiting = Buffer.concat([waiting, chunk]);
        for (; waiting.length >= CHUNK_BYTES; waiting = waiting.subarray(CHUNK_BYTES))
          await put(waiting.subarray(0, CHUNK_BYTES), false);
      }
      await put(waiting, true);
    } catch (error) {
      throw isNotFound(error) ? refused(asFailure(error).message) : error;
    }
  };
  if (format !== 'snapshots') return send(contentOf(files, passphrase));
  for (const [index, file] of files.entries())
    await send(contentOf([file], passphrase), { index, count: files.length });
}

export interface FilledClaim extends Omit<HeldClaim, 'isReadOnly'> {
  /** The namespace that the claim had in the backup, if it is a copy in another one. */
  readonly from?: string | undefined;
}

/** Writes the files into the claim's volume. Other files stay. Returns the time of the files. */
export async function fillClaim(
  context: OperationContext,
  backup: Backup,
  claim: FilledClaim,
): Promise<string> {
  const { namespace, name, from } = claim;
  const saved = { namespace: from ?? namespace, name };
  const chain = await chainOf(backup, saved);
  context.terminal.err(copyWarnings(backup, saved));
  await withMountedClaim(context, { ...claim, isReadOnly: false }, (mount) =>
    uploadChain(context, chain, { namespace, mount, leavesRoom: from !== undefined }),
  );
  return chain.createdAt;
}

/** Lets the pods of a filled claim start. */
export async function releaseClaim(
  { client }: OperationContext,
  { namespace, name }: NamedClaim,
): Promise<void> {
  await client.api
    .persistentVolumeClaims(namespace)
    .patch(name, { metadata: { annotations: { [PENDING_RESTORE]: null } } });
}
