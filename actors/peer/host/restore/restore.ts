// Restores a zone from a backup, with this machine as its first peer.
//
//   backup, checked to its end --> log of the new zone --> credentials: from here on this is a member
//                  any error or crash before: the restore can be run again

import { existsSync } from 'node:fs';
import { boxTo } from '../../../zone/pki/secret-keys.ts';
import {
  NEWEST_LEVEL,
  nodeDisk,
  raiseLevel,
  refoundLog,
  setUnusedLogAside,
} from '../../../../consensus/index.ts';
import type { Identity } from '../../../../mesh/index.ts';
import {
  SkeinError,
  unwrap,
  type Clock,
  type Logger,
  type Random,
} from '../../../../runtime/index.ts';
import { decodeAuthority, type Authority } from '../../../zone/pki/certificate-authority.ts';
import { writeCredentials, type Credentials } from '../../../zone/pki/file-credentials.ts';
import { bootstrapCredentials, bootstrapRecords } from '../../../zone/pki/bootstrap.ts';
import type { Issuer } from '../../../zone/pki/certificate-issuer.ts';
import { apiAddressOf, FIRST_NETWORK } from '../../../objects/routing/zone-network.ts';
import {
  openBackup,
  readLabel,
  volumeFile,
  volumeFolder,
} from '../../../zone/backup/backup-file.ts';
import type { BackupLabel } from '../../../zone/backup/backup-file.ts';
import { secretKeysIn, type BackupManifest } from '../../../resources/backup/backup-source.ts';
import { ALL_ZONES_MARKER, removeFederation } from './lost-federation.ts';
import { beginSeries } from './new-series.ts';
import { removeStaleState } from './stale-state.ts';
import { hostLabel } from '../host-machine.ts';
import type { HostOptions } from '../host-options.ts';

interface RestoreRequest {
  /** The path of the credentials file. */
  readonly path: string;
  readonly logDirectory: string;
  readonly identity: Identity;
  readonly name: string | undefined;
  readonly zone: string | undefined;
  readonly isWitness: boolean;
  readonly addresses: readonly string[];
  readonly issuer: Issuer;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Identifies a backup. */
const nameOf = ({ cluster, createdAt }: BackupLabel): string => `${cluster} ${createdAt}`;

/**
 * The credentials are on disk when they are returned. Rejects with invalid, unauthorized, corrupt, unsupported or
 * conflict, and then nothing was written.
 */
export async function restoreZone(
  request: RestoreRequest,
  { file, passphrase = '', replacesOriginal = false }: NonNullable<HostOptions['restore']>,
): Promise<Credentials> {
  const { identity, issuer, clock, random } = request;
  const disk = nodeDisk();
  const backup = await openBackup<BackupManifest>(disk, file, passphrase);
  try {
    const { label, manifest } = backup;
    checkRequest(request, label);
    const authority = authorityIn(manifest);
    const name = request.name ?? hostLabel();
    const founder = { identity, name, zone: label.zone, addresses: request.addresses };
    // If the zone has other ranges, the certificate is renewed as soon as its log is open.
    const apiAddress = apiAddressOf(FIRST_NETWORK);
    const founded = await bootstrapCredentials(
      founder,
      manifest.cluster,
      authority,
      issuer,
      apiAddress,
    );
    await setUnusedLogAside(disk, request.logDirectory, random);
    const epoch = await refoundLog({
      disk,
      directory: request.logDirectory,
      state: backup.state,
      term: manifest.term,
      random,
      changes: function* (view) {
        // The peer then runs the migrations before it serves.
        yield raiseLevel(view, NEWEST_LEVEL).success;
        const nowMs = clock.wallMs();
        const hasData = (namespace: string, claim: string): boolean =>
          existsSync(volumeFile(file, namespace, claim));
        yield* removeStaleState(view, nowMs, hasData);
        if (existsSync(`${volumeFolder(file)}/${ALL_ZONES_MARKER}`))
          yield* removeFederation(
            view,
            { images: manifest.images ?? [], hasData },
            { nowMs, random },
          );
        yield beginSeries(view, label, replacesOriginal, { nowMs, random });
        yield bootstrapRecords(founder, authority, nowMs);
        yield secretKeysIn(manifest).map((key) =>
          boxTo(identity.peer, identity.sealing.publicKey, key),
        );
      },
    });
    const credentials = { ...founded, restored: nameOf(label) };
    await writeCredentials(request.path, credentials);
    const { cluster, revision, createdAt } = label;
    request.log.warn('restoring the zone from a backup', { cluster, revision, createdAt, epoch });
    return credentials;
  } finally {
    await backup.close();
  }
}

function checkRequest({ zone, isWitness }: RestoreRequest, label: BackupLabel): void {
  if (isWitness) {
    const sentence =
      'a witness runs no pods and cannot be the first peer of a restored zone: leave out --witness';
    throw new SkeinError('invalid', sentence);
  }
  if (zone === undefined || zone === label.zone) return;
  throw new SkeinError(
    'conflict',
    `the backup is of zone ${label.zone}, not ${zone}: leave out --zone`,
  );
}

function authorityIn({ authority }: BackupManifest): Authority {
  return unwrap(decodeAuthority(Buffer.from(authority, 'base64')));
}

/**
 * A service is always started with the same arguments, so a peer that was restored from this backup starts normally,
 * even if the file is gone. Rejects with conflict for any other member.
 */
export async function assertRestored({ restored, name, cluster }: Credentials, file: string) {
  if (restored !== undefined) {
    const label = await readLabel(nodeDisk(), file).catch(() => undefined);
    if (label === undefined || nameOf(label) === restored) return;
  }
  throw new SkeinError(
    'conflict',
    `this data directory belongs to ${name}, a member of ${cluster}, and was not changed: leave out --restore, or restore into an empty one with --data DIR`,
  );
}
