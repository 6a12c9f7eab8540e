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
import { asFailure, isNotFound, refused, unlessUnavailable } from '../shell/failure.ts';
import { chainOf } from './claim-chain.ts';
import { goodCopyText, isTorn, markGood, markTorn } from './claim-copies.ts';
import { withMountedClaim, type ClaimMount } from './claim-holder.ts';
import { withSnapshot, type SavedClaim } from './frozen-claim.ts';
import type { HeldClaim, NamedClaim } from './claim-pods.ts';
import { otherZoneText, contextIn } from './claim-zone.ts';
import { volumeReports } from './volume-reports.ts';
import type { OperationContext } from '../client/session.ts';
import type { StorageContext } from './storage-context.ts';
import type { Terminal } from '../shell/terminal.ts';
import {
  isAuxiliaryClaim,
  isRestorePending,
  lockFor,
  readBackupLabel,
  BACKED_UP_AT,
  isGeoVolume,
  sealVolume,
  checkVolume,
  withTornCheck,
  openVolume,
  PENDING_RESTORE,
  type VolumeReport,
} from '../../actors/index.ts';

/** In base64, a chunk is still within the API's limit for a body. */
const CHUNK_BYTES = 2 << 20;

/** The file with the data of a claim. */
export const fileOf = (backup: string, { namespace, name }: NamedClaim): string =>
  join(`${backup}.volumes`, `${namespace}.${name}`);

const findReport = (
  reports: readonly VolumeReport[],
  { namespace, name }: NamedClaim,
): VolumeReport | undefined =>
  reports.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);

/** The claims that have a volume with files, here or in another zone. */
export async function boundClaims(client: Client): Promise<readonly SavedClaim[]> {
  const claims = await client.api.persistentVolumeClaims('').list();
  const reports = (await unlessUnavailable(volumeReports(client, ''))) ?? [];
  return claims.flatMap((claim) => {
    const { metadata, spec, status } = claim;
    if (spec === undefined || spec.volumeMode === 'Block' || isAuxiliaryClaim(claim)) return [];
    const otherZone = findReport(reports, metadata)?.status.otherZone;
    if (spec.volumeName === undefined && otherZone === undefined) return [];
    const { namespace, name } = metadata;
    const storage = status?.capacity?.['storage'] ?? '0';
    return [{ namespace, name, spec, storage, isPending: isRestorePending(claim), otherZone }];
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
    known.some((claim) => claim.namespace === namespace && claim.name === name)
      ? []
      : { namespace, name, spec: {}, storage: '0', isPending: false, otherZone },
  );
}

export interface UnsavedClaims {
  readonly failed: readonly SavedClaim[];
  /** Their data is in another zone, which must save them. */
  readonly skipped: readonly SavedClaim[];
}

export interface SaveOptions {
  /** The path of the backup's file. */
  readonly backup: string;
  readonly passphrase: string;
  /** Pauses the pods of a claim while it is read, unless its storage takes a snapshot. */
  readonly freezes: boolean;
}

/** Each failure is reported, and does not hold up the other claims. */
export async function saveClaims(
  context: StorageContext,
  claims: readonly SavedClaim[],
  { backup, passphrase, freezes }: SaveOptions,
): Promise<UnsavedClaims> {
  const { terminal } = context;
  const label = await readBackupLabel(backup);
  const seal = { label, lock: await lockFor(passphrase), passphrase };
  await mkdir(`${backup}.volumes`, { recursive: true, mode: 0o700 });
  const failed: SavedClaim[] = [];
  const skipped: SavedClaim[] = [];
  for (const claim of claims) {
    const what = `${claim.namespace}/${claim.name}`;
    try {
      // A pending claim's empty volume must not replace the backup file that holds the claim's data.
      if (claim.isPending)
        throw refused('its data has not been restored yet: run skein restore FILE --volumes');
      const source = await locateData(context, claim);
      const how = source && (await saveClaim(source, fileOf(backup, claim), seal, freezes));
      if (source === undefined || how === undefined) {
        const why =
          claim.otherZone === undefined
            ? 'it is a standby, and another zone has its current data'
            : otherZoneText(claim.otherZone);
        terminal.err(`Skipped claim ${what}: ${why}.\n`);
        skipped.push(claim);
        continue;
      }
      if (isTorn(fileOf(backup, claim))) {
        terminal.err(
          `Warning: ${tornText(backup, claim)} For a consistent copy, back up with --freeze, or stop its pods.\n`,
        );
        continue;
      }
      terminal.err(`Saved the data of claim ${what}, ${how}.\n`);
      await recordBackup(source.context.client, claim, label.createdAt);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      failed.push(claim);
      terminal.err(`Failed to save claim ${what}: ${asFailure(error).message}\n`);
    }
  }
  return { failed, skipped };
}

const tornText = (backup: string, claim: NamedClaim): string =>
  `The copy of claim ${claim.namespace}/${claim.name} is torn: files changed while they were read, so a database may not start from it, or lose rows.${goodCopyText(fileOf(backup, claim))}`;

export function warnIfTorn(terminal: Terminal, backup: string, claim: NamedClaim): void {
  if (isTorn(fileOf(backup, claim))) terminal.err(`Warning: ${tornText(backup, claim)}\n`);
}

/** A claim as the zone with its current data has it. */
interface DataSource {
  readonly context: StorageContext;
  readonly claim: SavedClaim;
}

/** Undefined if the other zone is unreachable, gives no access, or has no volume for the claim. */
async function locateData(
  context: StorageContext,
  claim: SavedClaim,
): Promise<DataSource | undefined> {
  if (claim.otherZone === undefined) return { context, claim };
  const there = await contextIn(context, claim.otherZone, claim.namespace).catch(() => undefined);
  if (there === undefined) return undefined;
  const found = (await boundClaims(there.client)).find(
    ({ namespace, name }) => namespace === claim.namespace && name === claim.name,
  );
  return found && { context: there, claim: found };
}

/** For `skein volumes`. The backup is complete without it. */
async function recordBackup(
  client: Client,
  { namespace, name }: NamedClaim,
  time: string,
): Promise<void> {
  await client.api
    .persistentVolumeClaims(namespace)
    .patch(name, { metadata: { annotations: { [BACKED_UP_AT]: time } } }, { isQuiet: true })
    .catch(() => undefined);
}

const AT_ONE_MOMENT = 'as it was at one moment';

/** Returns how the claim was read; undefined for a standby. */
async function saveClaim(
  { context, claim }: DataSource,
  file: string,
  seal: Seal,
  freezes: boolean,
): Promise<string | undefined> {
  const fetch = (request: ReadRequest) => fetchTo(context, file, { ...claim, request }, seal);
  const { volumeName } = claim.spec;
  const volume =
    volumeName === undefined
      ? undefined
      : await context.client.api.persistentVolumes.find(volumeName);
  if (volume !== undefined && isGeoVolume(volume)) {
    return (await fetch({ claim: claim.name, freeze: false })) ? AT_ONE_MOMENT : undefined;
  }
  return withSnapshot(context, claim, async (held, isSnapshot) => {
    const freeze = !isSnapshot && freezes;
    await withMountedClaim(context, held, (mount) => fetch({ ...mount, freeze }));
    if (isSnapshot) return AT_ONE_MOMENT;
    return freeze ? 'while its pods were frozen' : 'file by file, while pods may have written';
  });
}

type ReadRequest = (ClaimMount | { readonly claim: string }) & { readonly freeze: boolean };

type Seal = Parameters<typeof sealVolume>[0] & {
  readonly passphrase: string;
};

/** The file gets its final name only when it is complete. False for a standby, which sends no files. */
async function fetchTo(
  { client, terminal }: OperationContext,
  file: string,
  { namespace, name, request }: SavedClaim & { readonly request: ReadRequest },
  { passphrase, ...seal }: Seal,
): Promise<boolean> {
  const signal = terminal.interrupted;
  const { apiVersion, kind, path } = client.api.volumeData(namespace);
  const body = { apiVersion, kind, spec: request };
  // With --freeze, the peer copies all files before its response begins, hence the long timeout.
  const asked = { method: 'POST', path: path(), body, timeoutMs: 600_000 };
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
export const hasData = (backup: string, claim: NamedClaim): boolean =>
  existsSync(fileOf(backup, claim));

/**
 * Writes the files of the backup into the claim's volume, and lets its pods start. Other files stay. Returns the time
 * of the files, which may be older than the backup: a backup without volumes leaves them unchanged.
 */
export async function fillClaim(
  context: OperationContext,
  backup: string,
  claim: Omit<HeldClaim, 'isReadOnly'>,
  passphrase: string,
): Promise<string> {
  const { client, terminal } = context;
  // The files may have another passphrase, so they are opened before the claim is mounted.
  const { files, isSnapshot, createdAt } = await chainOf(fileOf(backup, claim), passphrase);
  warnIfTorn(terminal, backup, claim);
  const upload = async (mount: ClaimMount, file: string, index: number): Promise<void> => {
    const link = isSnapshot ? { index, count: files.length } : undefined;
    let offset = 0;
    const put = async (bytes: Buffer, isLast: boolean): Promise<void> => {
      const piece = { offset, data: bytes.toString('base64'), isLast, link };
      // The response to the last chunk waits until all data is on disk.
      const timeoutMs = 600_000;
      await client.api
        .volumeData(claim.namespace)
        .create({ spec: { ...mount, piece } }, { timeoutMs });
      offset += bytes.length;
    };
    // Nothing is read from the file until the volume is mounted, so this function can be retried until then.
    await put(Buffer.alloc(0), false);
    const { state, close } = await openVolume(file, passphrase);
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
  await withMountedClaim(context, { ...claim, isReadOnly: false }, async (mount) => {
    for (const [index, file] of files.entries()) await upload(mount, file, index);
  });
  await client.api
    .persistentVolumeClaims(claim.namespace)
    .patch(claim.name, { metadata: { annotations: { [PENDING_RESTORE]: null } } });
  return createdAt;
}
