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
import { chainOf } from './claim-chain.ts';
import { withMountedClaim, type ClaimMount } from './claim-holder.ts';
import { withSnapshot, type SavedClaim } from './frozen-claim.ts';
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
  const { terminal } = invocation;
  const { lockFor, readBackupLabel } = await load();
  const label = await readBackupLabel(backup);
  const lock = await lockFor(passphrase);
  await mkdir(`${backup}.volumes`, { recursive: true, mode: 0o700 });
  const lost: SavedClaim[] = [];
  for (const claim of claims) {
    const what = `${claim.namespace}/${claim.name}`;
    try {
      // A pending claim's empty volume must not replace the backup file that holds the claim's data.
      if (claim.isPending)
        throw refused('its data has not been restored yet: run skein restore FILE --volumes');
      const how = await saveClaim(invocation, fileOf(backup, claim), claim, {
        label,
        lock,
        passphrase,
      });
      terminal.err(
        how === undefined
          ? `Skipped claim ${what}: it is a standby, and another zone has its current data.\n`
          : `Saved the data of claim ${what}, ${how}.\n`,
      );
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      lost.push(claim);
      terminal.err(`Failed to save claim ${what}: ${asFailure(error).message}\n`);
    }
  }
  return lost;
}

const AT_ONE_MOMENT = 'as it was at one moment';

/** Returns how the claim was read; undefined for a standby. */
async function saveClaim(
  invocation: Invocation,
  file: string,
  claim: SavedClaim,
  seal: Seal,
): Promise<string | undefined> {
  const { client } = await invocation.session();
  const { isGeoVolume } = await load();
  const fetch = (request: ReadRequest) => fetchTo(invocation, file, { ...claim, request }, seal);
  const path = `/api/v1/persistentvolumes/${claim.spec.volumeName}`;
  const volume = await client.json<object>({ path }).catch((error: unknown) => {
    if (isNotFound(error)) return {};
    throw error;
  });
  if (isGeoVolume(volume)) {
    return (await fetch({ claim: claim.name, freeze: false })) ? AT_ONE_MOMENT : undefined;
  }
  return withSnapshot(invocation, claim, async (held, isSnapshot) => {
    const freeze = !isSnapshot && invocation.args.isSet('freeze') === true;
    await withMountedClaim(invocation, held, (mount) => fetch({ ...mount, freeze }));
    if (isSnapshot) return AT_ONE_MOMENT;
    return freeze ? 'while its pods were frozen' : 'file by file, while pods may have written';
  });
}

type ReadRequest = (ClaimMount | { readonly claim: string }) & { readonly freeze: boolean };

type Seal = Parameters<Awaited<ReturnType<typeof load>>['sealVolume']>[0] & {
  readonly passphrase: string;
};

/** The file gets its final name only when it is complete. False for a standby, which sends no files. */
async function fetchTo(
  { session, terminal }: Invocation,
  file: string,
  { namespace, name, request }: SavedClaim & { readonly request: ReadRequest },
  { passphrase, ...seal }: Seal,
): Promise<boolean> {
  const { client } = await session();
  const { sealVolume, checkVolume } = await load();
  const signal = terminal.interrupted;
  const body = bodyOf(request);
  // With --freeze, the peer copies all files before its response begins, hence the long timeout.
  const asked = { method: 'POST', path: pathFor(namespace), body, timeoutMs: 600_000 };
  const files = await client.stream(asked, signal);
  const type = files.headers['content-type'] ?? '';
  if (request.freeze && !type.includes('frozen')) {
    files.destroy();
    throw refused('the peer of its node cannot freeze pods: upgrade it, or leave out --freeze');
  }
  if ('claim' in request && type.includes('json')) {
    files.destroy();
    return false;
  }
  await replaceFile(file, async (draft) => {
    const sealed = sealVolume(seal, { namespace, claim: name }, files);
    await pipeline(sealed, createWriteStream(draft, { mode: 0o600, flush: true }), { signal });
    await checkVolume(draft, passphrase);
  });
  return true;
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
  // The files may have another passphrase, so they are opened before the claim is mounted.
  const { files, isSnapshot, createdAt } = await chainOf(fileOf(backup, claim), passphrase);
  const upload = async (mount: ClaimMount, index: number): Promise<void> => {
    const link = isSnapshot ? { index, count: files.length } : undefined;
    let offset = 0;
    const put = async (bytes: Buffer, isLast: boolean): Promise<void> => {
      const piece = { offset, data: bytes.toString('base64'), isLast, link };
      const body = bodyOf({ ...mount, piece });
      // The response to the last chunk waits until all data is on disk.
      const timeoutMs = 600_000;
      await client.json({ method: 'POST', path: pathFor(claim.namespace), body, timeoutMs });
      offset += bytes.length;
    };
    // Nothing is read from the file until the volume is mounted, so this function can be retried until then.
    await put(Buffer.alloc(0), false);
    const { state, close } = await openVolume(files[index]!, passphrase);
    try {
      let waiting = Buffer.alloc(0);
      for await (const chunk of state) {
        waiting = Buffer.concat([waiting, chunk]);
        for (; waiting.length >= CHUNK_BYTES; waiting = waiting.subarray(CHUNK_BYTES)) {
          await put(waiting.subarray(0, CHUNK_BYTES), false);
        }
      }
      await put(waiting, true);
    } catch (error) {
      throw isNotFound(error) ? refused(asFailure(error).message) : error;
    } finally {
      await close();
    }
  };
  await withMountedClaim(invocation, { ...claim, isReadOnly: false }, async (mount) => {
    for (const index of files.keys()) await upload(mount, index);
  });
  await client.json({
    method: 'PATCH',
    path: `/api/v1/namespaces/${claim.namespace}/persistentvolumeclaims/${claim.name}`,
    contentType: 'application/merge-patch+json',
    body: { metadata: { annotations: { [PENDING_RESTORE]: null } } },
  });
  return createdAt;
}
