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
import { goodCopyText, isTorn, markGood, markTorn } from './claim-copies.ts';
import { withMountedClaim, type ClaimMount } from './claim-holder.ts';
import { withSnapshot, type SavedClaim } from './frozen-claim.ts';
import type { HeldClaim } from './claim-pods.ts';
import { invocationIn, otherZoneText } from './claim-zone.ts';
import { unlessUnavailable, volumeReports } from './volume-reports.ts';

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

/** The claims that have a volume with files, here or in another zone. */
export async function boundClaims(client: Client): Promise<readonly SavedClaim[]> {
  const { items } = await client.json<ApiList>({ path: '/api/v1/persistentvolumeclaims' });
  const reports = (await unlessUnavailable(volumeReports(client, ''))) ?? [];
  const { isAuxiliaryClaim, isRestorePending } = await load();
  return items.flatMap((claim: ApiObject) => {
    const { metadata, spec, status } = claim;
    const { capacity } = (status ?? {}) as { readonly capacity?: { readonly storage?: string } };
    const { namespace = '', name = '' } = metadata ?? {};
    const { otherZone } =
      reports.find((one) => one.metadata.namespace === namespace && one.metadata.name === name)
        ?.status ?? {};
    if (
      spec === undefined ||
      (spec['volumeName'] ?? otherZone) === undefined ||
      spec['volumeMode'] === 'Block' ||
      isAuxiliaryClaim(claim as object)
    )
      return [];
    const isPending = isRestorePending(claim as object);
    return [{ namespace, name, spec, storage: capacity?.storage ?? '0', isPending, otherZone }];
  });
}

/** The replicated claims of StatefulSets whose pods have not run in this zone, which therefore has no such object. */
export async function remoteClaims(
  client: Client,
  known: readonly SavedClaim[],
): Promise<readonly SavedClaim[]> {
  const reports = (await unlessUnavailable(volumeReports(client, ''))) ?? [];
  return reports.flatMap(({ metadata: { namespace, name }, status: { otherZone, protection } }) =>
    otherZone === undefined ||
    protection === undefined ||
    known.some((one) => one.namespace === namespace && one.name === name)
      ? []
      : { namespace, name, spec: {}, storage: '0', isPending: false, otherZone },
  );
}

export interface UnsavedClaims {
  readonly failed: readonly SavedClaim[];
  /** Their data is in another zone, which must save them. */
  readonly skipped: readonly SavedClaim[];
}

/** Each failure is reported, and does not hold up the other claims. */
export async function saveClaims(
  invocation: Invocation,
  backup: string,
  claims: readonly SavedClaim[],
  passphrase: string,
): Promise<UnsavedClaims> {
  const { terminal } = invocation;
  const { lockFor, readBackupLabel } = await load();
  const label = await readBackupLabel(backup);
  const lock = await lockFor(passphrase);
  await mkdir(`${backup}.volumes`, { recursive: true, mode: 0o700 });
  const failed: SavedClaim[] = [];
  const skipped: SavedClaim[] = [];
  for (const claim of claims) {
    const what = `${claim.namespace}/${claim.name}`;
    try {
      // A pending claim's empty volume must not replace the backup file that holds the claim's data.
      if (claim.isPending)
        throw refused('its data has not been restored yet: run skein restore FILE --volumes');
      const { otherZone } = claim;
      const there =
        otherZone === undefined
          ? invocation
          : await invocationIn(invocation, otherZone, claim.namespace).catch(() => undefined);
      const held = there && otherZone !== undefined ? await claimIn(there, claim) : claim;
      const how =
        there &&
        held &&
        (await saveClaim(there, fileOf(backup, claim), held, { label, lock, passphrase }));
      if (how === undefined) {
        terminal.err(
          `Skipped claim ${what}: ${otherZone === undefined ? 'it is a standby, and another zone has its current data' : otherZoneText(otherZone)}.\n`,
        );
        skipped.push(claim);
        continue;
      }
      if (await isTorn(fileOf(backup, claim))) {
        terminal.err(
          `Warning: ${await tornText(backup, claim)} For a consistent copy, back up with --freeze, or stop its pods.\n`,
        );
        continue;
      }
      terminal.err(`Saved the data of claim ${what}, ${how}.\n`);
      await recordBackup(there!, claim, label.createdAt);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      failed.push(claim);
      terminal.err(`Failed to save claim ${what}: ${asFailure(error).message}\n`);
    }
  }
  return { failed, skipped };
}

const tornText = async (
  backup: string,
  claim: Pick<HeldClaim, 'namespace' | 'name'>,
): Promise<string> =>
  `The copy of claim ${claim.namespace}/${claim.name} is torn: files changed while they were read, so a database may not start from it, or lose rows.${await goodCopyText(fileOf(backup, claim))}`;

export async function warnIfTorn(
  { terminal }: Invocation,
  backup: string,
  claim: Pick<HeldClaim, 'namespace' | 'name'>,
): Promise<void> {
  if (await isTorn(fileOf(backup, claim)))
    terminal.err(`Warning: ${await tornText(backup, claim)}\n`);
}

/** The claim as another zone has it; undefined if it has no volume there. */
async function claimIn(
  { session }: Invocation,
  { namespace, name }: SavedClaim,
): Promise<SavedClaim | undefined> {
  return (await boundClaims((await session()).client)).find(
    (one) => one.namespace === namespace && one.name === name,
  );
}

/** For `skein volumes`. The backup is complete without it. */
async function recordBackup(
  { session }: Invocation,
  { namespace, name }: SavedClaim,
  time: string,
): Promise<void> {
  const { BACKED_UP_AT } = await load();
  const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
  const body = { metadata: { annotations: { [BACKED_UP_AT]: time } } };
  await (
    await session()
  ).client
    .json({
      method: 'PATCH',
      path,
      body,
      contentType: 'application/merge-patch+json',
      isQuiet: true,
    })
    .catch(() => undefined);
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
  const { sealVolume, checkVolume, withTornCheck } = await load();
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
  let hasChanged = false;
  const checked = withTornCheck(files, () => void (hasChanged = true));
  await replaceFile(file, async (draft) => {
    const sealed = sealVolume(seal, { namespace, claim: name }, checked);
    await pipeline(sealed, createWriteStream(draft, { mode: 0o600, flush: true }), { signal });
    await checkVolume(draft, passphrase);
    if (hasChanged) await markTorn(file);
  });
  if (!hasChanged) await markGood(file);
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
  await warnIfTorn(invocation, backup, claim);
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
