// Saves the files of claims beside a backup, and restores them: one encrypted file for each claim.
//
//   cluster.backup
//   cluster.backup.volumes/NAMESPACE.CLAIM

import { createWriteStream, existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { replaceFile } from '../../runtime/index.ts';
import type { Client } from '../client/client.ts';
import type { Invocation } from '../shell/command.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { withMountedClaim } from './claim-holder.ts';
import type { ClaimMount } from './claim-holder.ts';
import { withSnapshot } from './frozen-claim.ts';
import type { SavedClaim } from './frozen-claim.ts';
import type { HeldClaim } from './claim-pods.ts';

/** The peer's code is loaded only when needed, since the import loads all of it. */
const load = () => import('../../actors/index.ts');

/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;

/** The file with the data of a claim. */
export const fileOf = (
  backup: string,
  { namespace, name }: Pick<HeldClaim, 'namespace' | 'name'>,
): string => join(`${backup}.volumes`, `${namespace}.${name}`);

const pathFor = (namespace: string): string =>
  `/apis/skein.dev/v1/namespaces/${namespace}/volumedata`;

const bodyOf = (spec: object) => ({ apiVersion: 'skein.dev/v1', kind: 'VolumeData', spec });

/** The claims that have a volume with files. */
export async function boundClaims(client: Client): Promise<readonly SavedClaim[]> {
  const { items } = await client.json<ApiList>({ path: '/api/v1/persistentvolumeclaims' });
  const { isRestorePending } = await load();
  return items.flatMap((claim: ApiObject) => {
    const { metadata, spec, status } = claim;
    const { capacity } = (status ?? {}) as { readonly capacity?: { readonly storage?: string } };
    if (spec?.['volumeName'] === undefined || spec['volumeMode'] === 'Block') return [];
    const { namespace = '', name = '' } = metadata ?? {};
    const isPending = isRestorePending(claim as object);
    return [{ namespace, name, spec, storage: capacity?.storage ?? '0', isPending }];
  });
}

/** Returns the claims that could not be saved. Each failure is reported, and does not hold up the other claims. */
export async function saveClaims(
  invocation: Invocation,
  backup: string,
  claims: readonly SavedClaim[],
  passphrase: string,
): Promise<readonly SavedClaim[]> {
  const { args, terminal } = invocation;
  const { lockFor, readBackupLabel } = await load();
  const [label, lock] = [await readBackupLabel(backup), await lockFor(passphrase)];
  await mkdir(`${backup}.volumes`, { recursive: true, mode: 0o700 });
  const lost: SavedClaim[] = [];
  for (const claim of claims) {
    const what = `${claim.namespace}/${claim.name}`;
    try {
      // A pending claim's empty volume must not replace the backup file that holds the claim's data.
      if (claim.isPending)
        throw refused('its data has not been restored yet: run skein restore FILE --volumes');
      const how = await withSnapshot(invocation, claim, async (held, isSnapshot) => {
        const freeze = !isSnapshot && args.isSet('freeze') === true;
        const [file, seal] = [fileOf(backup, claim), { label, lock, passphrase }];
        await withMountedClaim(invocation, held, (mount) =>
          fetchTo(invocation, file, { ...claim, request: { ...mount, freeze } }, seal),
        );
        if (isSnapshot) return 'as it was at one moment';
        return freeze ? 'while its pods were frozen' : 'file by file, while pods may have written';
      });
      terminal.err(`Saved the data of claim ${what}, ${how}.\n`);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      lost.push(claim);
      terminal.err(`Failed to save claim ${what}: ${asFailure(error).message}\n`);
    }
  }
  return lost;
}

type ReadRequest = ClaimMount & { readonly freeze: boolean };

type Seal = Parameters<Awaited<ReturnType<typeof load>>['sealVolume']>[0] & {
  readonly passphrase: string;
};

/** The file gets its final name only when it is complete. */
async function fetchTo(
  { session, terminal }: Invocation,
  file: string,
  { namespace, name, request }: SavedClaim & { readonly request: ReadRequest },
  { passphrase, ...seal }: Seal,
): Promise<void> {
  const { client } = await session();
  const { sealVolume, checkVolume } = await load();
  const signal = terminal.interrupted;
  const body = bodyOf(request);
  await replaceFile(file, async (draft) => {
    // With --freeze, the peer copies all files before its response begins, hence the long timeout.
    const asked = { method: 'POST', path: pathFor(namespace), body, timeoutMs: 600_000 };
    const files = await client.stream(asked, signal);
    if (request.freeze && files.headers['content-type']?.includes('frozen') !== true) {
      files.destroy();
      throw refused('the peer of its node cannot freeze pods: upgrade it, or leave out --freeze');
    }
    const sealed = sealVolume(seal, { namespace, claim: name }, files);
    await pipeline(sealed, createWriteStream(draft, { mode: 0o600, flush: true }), { signal });
    await checkVolume(draft, passphrase);
  });
}

/** Whether the backup has the data of this claim. */
export const hasData = (backup: string, claim: Pick<HeldClaim, 'namespace' | 'name'>): boolean =>
  existsSync(fileOf(backup, claim));

/**
 * Writes the files of the backup into the claim's volume, and lets its pods start. Other files stay. Returns the time
 * of the files, which may be older than the backup: a backup without volumes leaves them unchanged.
 */
export async function fillClaim(
  invocation: Invocation,
  backup: string,
  claim: Omit<HeldClaim, 'isReadOnly'>,
  passphrase: string,
): Promise<string> {
  const { client } = await invocation.session();
  const { openVolume, PENDING_RESTORE } = await load();
  // The file may have another passphrase, so it is opened before the claim is mounted.
  const { label, state, close } = await openVolume(fileOf(backup, claim), passphrase);
  const fill = async (mount: ClaimMount): Promise<void> => {
    let offset = 0;
    const put = async (bytes: Buffer, isLast: boolean): Promise<void> => {
      const piece = { offset, data: bytes.toString('base64'), isLast };
      const body = bodyOf({ ...mount, piece });
      // The response to the last chunk waits until all data is on disk.
      const timeoutMs = 600_000;
      await client.json({ method: 'POST', path: pathFor(claim.namespace), body, timeoutMs });
      offset += bytes.length;
    };
    // Nothing is read from the file until the volume is mounted, so this function can be retried until then.
    await put(Buffer.alloc(0), false);
    try {
      let waiting = Buffer.alloc(0);
      for await (const chunk of state) {
        waiting = Buffer.concat([waiting, chunk]);
        if (waiting.length < CHUNK_BYTES) continue;
        await put(waiting, false);
        waiting = Buffer.alloc(0);
      }
      await put(waiting, true);
    } catch (error) {
      throw isNotFound(error) ? refused(asFailure(error).message) : error;
    }
  };
  try {
    await withMountedClaim(invocation, { ...claim, isReadOnly: false }, fill);
    await client.json({
      method: 'PATCH',
      path: `/api/v1/namespaces/${claim.namespace}/persistentvolumeclaims/${claim.name}`,
      contentType: 'application/merge-patch+json',
      body: { metadata: { annotations: { [PENDING_RESTORE]: null } } },
    });
    return label.createdAt;
  } finally {
    await close();
  }
}
