// Saves the files of claims beside a backup: one encrypted file for each claim.
//
//   cluster.backup
//   cluster.backup.volumes/NAMESPACE.CLAIM

import { createWriteStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import {
  BACKED_UP_AT,
  checkVolume,
  claimFileName,
  isBackedUp,
  isGeoVolume,
  isRestorePending,
  markerPrefixOf,
  peekHeader,
  sealVolume,
  summaryText,
  TORN_PREFIX,
  TORN_REMEDY,
  volumeFolder,
  withSummary,
  type ChangesSummary,
  type VolumeReport,
} from '../../actors/index.ts';
import { replaceFile } from '../../runtime/index.ts';
import type { Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { asFailure, refused, unlessUnavailable } from '../shell/failure.ts';
import { withMountedClaim, type ClaimMount } from '../storage/claim-holder.ts';
import type { NamedClaim } from '../storage/claim-pods.ts';
import { contextIn, otherZoneText } from '../storage/claim-zone.ts';
import type { StorageContext } from '../storage/storage-context.ts';
import { volumeReports } from '../storage/volume-reports.ts';
import { openFolder } from './backup-folder.ts';
import { addMarker, removeOtherMarkers } from './claim-copies.ts';
import { withSnapshot, type SavedClaim } from './frozen-claim.ts';
import { findBackup, goodCopyText } from './opened-backup.ts';
import type { Freezing } from './volume-flags.ts';

/** A hook may write a dump for an hour before the first byte arrives. */
const SILENCE_TIMEOUT_MS = 7_200_000;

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
    if (spec === undefined || spec.volumeMode === 'Block' || !isBackedUp(claim)) return [];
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

export type Seal = Parameters<typeof sealVolume>[0] & { readonly passphrase: string };

export interface SaveOptions extends Freezing {
  /** The path of the backup's file. */
  readonly backup: string;
  readonly seal: Seal;
}

/** Resolves with the claims that have no consistent copy. Each is reported, and does not hold up the others. */
export async function saveClaims(
  context: StorageContext,
  claims: readonly SavedClaim[],
  options: SaveOptions,
): Promise<readonly SavedClaim[]> {
  const { terminal } = context;
  const { backup, seal } = options;
  await mkdir(volumeFolder(backup), { recursive: true, mode: 0o700 });
  const unsaved: SavedClaim[] = [];
  for (const claim of claims) {
    const what = `${claim.namespace}/${claim.name}`;
    try {
      // A pending claim's empty volume must not replace the backup file that holds the claim's data.
      if (claim.isPending)
        throw refused('its data has not been restored yet: run skein restore FILE --volumes');
      const source = await locateData(context, claim);
      const saved = source && (await saveClaim(source, options));
      if (source === undefined || saved === undefined) {
        const why =
          claim.otherZone === undefined
            ? 'it is a standby, and another zone has its current data'
            : otherZoneText(claim.otherZone);
        terminal.err(`Skipped claim ${what}: ${why}.\n`);
        unsaved.push(claim);
        continue;
      }
      if (saved.isTorn) {
        const good = goodCopyText(await findBackup(await openFolder(terminal, backup)), claim);
        terminal.err(
          `The copy of claim ${what} is torn, so a database may not start from it, or lose rows: ${saved.how}.${good}\nFor a consistent copy, ${TORN_REMEDY}.\n`,
        );
        unsaved.push(claim);
        continue;
      }
      terminal.err(`Saved the data of claim ${what}: ${saved.how}.\n`);
      await recordBackup(source.context.client, claim, seal.label.createdAt);
    } catch (error) {
      if (terminal.interrupted.aborted) throw error;
      unsaved.push(claim);
      terminal.err(`Failed to save claim ${what}: ${asFailure(error).message}\n`);
    }
  }
  return unsaved;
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

interface SavedCopy {
  readonly isTorn: boolean;
  /** How it was read. */
  readonly how: string;
}

/** Undefined for a standby. */
async function saveClaim(
  { context, claim }: DataSource,
  options: SaveOptions,
): Promise<SavedCopy | undefined> {
  const { maxPauseSeconds } = options;
  const fetch = (request: ReadRequest): ReturnType<typeof fetchTo> =>
    fetchTo(context, claim, request, options);
  const atOneMoment = { isTorn: false, how: 'as it was at one moment' };
  const { volumeName } = claim.spec;
  const volume =
    volumeName === undefined
      ? undefined
      : await context.client.api.persistentVolumes.find(volumeName);
  if (volume !== undefined && isGeoVolume(volume))
    return (await fetch({ claim: claim.name, freeze: false, maxPauseSeconds })) && atOneMoment;
  return withSnapshot(context, claim, async (held, isSnapshot) => {
    const freeze = !isSnapshot && options.mustFreeze;
    const saved = await withMountedClaim(context, held, (mount) =>
      fetch({ ...mount, freeze, maxPauseSeconds }),
    );
    return isSnapshot && saved?.isTorn === false ? atOneMoment : saved;
  });
}

type ReadRequest = (ClaimMount | { readonly claim: string }) & {
  readonly freeze: boolean;
  readonly maxPauseSeconds: number;
};

/** The file gets its final name only when it is complete. Undefined for a standby, which sends no files. */
async function fetchTo(
  { client, terminal }: OperationContext,
  { namespace, name }: NamedClaim,
  request: ReadRequest,
  { backup, seal }: SaveOptions,
): Promise<SavedCopy | undefined> {
  const signal = terminal.interrupted;
  const { apiVersion, kind, path } = client.api.volumeData(namespace);
  const body = { apiVersion, kind, spec: request };
  const files = await client.stream(
    { method: 'POST', path: path(), body, timeoutMs: SILENCE_TIMEOUT_MS },
    signal,
  );
  try {
    const type = files.headers['content-type'] ?? '';
    if ('claim' in request && type.includes('json')) return undefined;
    // A peer outside Linux sends a tar archive.
    const { header, bytes } = await peekHeader(files);
    let prefix: string | undefined;
    let how = request.freeze
      ? 'while its pods were frozen'
      : 'file by file, while pods may have written';
    const onSummary = (summary: ChangesSummary): void => {
      prefix = markerPrefixOf(summary);
      how = summaryText(summary);
    };
    const checked = header === undefined ? bytes : withSummary(bytes, onSummary);
    const file = join(volumeFolder(backup), claimFileName(namespace, name));
    await replaceFile(file, async (draft) => {
      const manifest = {
        namespace,
        claim: name,
        ...(header && { changes: { usedBytes: header.usedBytes } }),
      };
      await pipeline(
        sealVolume(seal, manifest, checked),
        createWriteStream(draft, { mode: 0o600, flush: true }),
        { signal },
      );
      await checkVolume(draft, seal.passphrase);
      if (prefix !== undefined) await addMarker(file, prefix);
    });
    if (prefix !== TORN_PREFIX) await removeOtherMarkers(file, prefix);
    return { isTorn: prefix === TORN_PREFIX, how };
  } catch (error) {
    const isOwn = error instanceof Error && error.constructor === Error && !signal.aborted;
    throw isOwn ? refused(error.message) : error;
  } finally {
    files.destroy();
  }
}
