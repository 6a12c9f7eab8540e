// Checks that a member's data directory is complete, so that a lost file is never taken for a first start.
//
// A first start writes its files in this order, and may be interrupted anywhere:
//
//   identity --> drivers --> (a restore: the Raft log) --> membership --> Raft log, address book, kubeconfig

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { holdsLog, nodeDisk } from '../../../consensus/index.ts';
import { loadIdentity, readUnproven } from '../../../mesh/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { hasLeft, readCredentials } from '../../zone/pki/file-credentials.ts';
import { DRIVER_REMEDY } from './adapters/containers-adapters.ts';
import { dataPaths } from './host-data.ts';
import type { HostOptions } from './host-options.ts';

const REMEDY =
  'restore it from a copy of this directory; or run `skein peers remove` for this peer on another member, move the directory aside (it holds the data of local claims), reboot the machine to end its pods, and join again';

/** Rejects with corrupt if a member's directory lacks a file that the peer cannot recreate, or has another peer's. */
export async function checkDataDirectory({
  dataDirectory,
  join,
  restore,
  drivers,
  criSocket,
}: Pick<
  HostOptions,
  'dataDirectory' | 'join' | 'restore' | 'drivers' | 'criSocket'
>): Promise<void> {
  const paths = dataPaths(dataDirectory);
  if (await hasLeft(paths.credentials)) return;
  const missing = (path: string, remedy = REMEDY): SkeinError =>
    new SkeinError('corrupt', `${path} is missing from the data directory of a member: ${remedy}`, {
      path,
    });
  const hasIdentity = existsSync(paths.identity);
  if (existsSync(paths.credentials)) {
    if (!hasIdentity) throw missing(paths.identity);
    await checkSamePeer(paths);
    // With the other driver, the pods in the engine would keep running while other peers start them again.
    const hasLostDriver = existsSync(paths.engine) && !existsSync(paths.drivers);
    if (hasLostDriver && drivers === undefined && criSocket === undefined)
      throw missing(paths.drivers, DRIVER_REMEDY);
    if (join !== undefined || !(await hasLostOnlyLog(paths))) return;
    const remedy =
      'this peer knows no other to replicate it from: restore it from a copy, or restore a backup into an empty data directory';
    throw missing(paths.log, remedy);
  }
  const hasLogDirectory = existsSync(paths.log);
  const hasRun = existsSync(paths.addressBook) || (hasLogDirectory && existsSync(paths.kubeconfig));
  if (hasRun) throw missing(paths.credentials);
  // A restore that was interrupted has written only the log, and starts again.
  if (!hasLogDirectory || (restore !== undefined && hasIdentity)) return;
  if (await holdsLog(nodeDisk(), paths.log)) {
    throw missing(
      paths.credentials,
      `if \`--restore\` was interrupted, run it again; otherwise ${REMEDY}`,
    );
  }
}

/** A lost file may have been replaced by that of another machine. */
async function checkSamePeer(paths: ReturnType<typeof dataPaths>): Promise<void> {
  const { membership = '', name = '' } = (await readCredentials(paths.credentials)) ?? {};
  const certificate = readUnproven(Buffer.from(membership, 'base64'));
  const { peer } = await loadIdentity(paths.identity);
  if (!certificate.ok || certificate.value.claims.peer === peer) return;
  throw new SkeinError(
    'corrupt',
    `${paths.identity} does not belong to the peer ${name} in ${paths.credentials}, so one of them is another peer's file: ${REMEDY}`,
    { path: paths.identity },
  );
}

/** Any other peer that has lost its Raft log replicates it again. */
async function hasLostOnlyLog(paths: ReturnType<typeof dataPaths>): Promise<boolean> {
  if (existsSync(paths.addressBook)) return false;
  if (existsSync(paths.log) && (await readdir(paths.log)).length > 0) return false;
  const credentials = await readCredentials(paths.credentials);
  return credentials?.introductions.length === 0 && credentials.founding === undefined;
}
