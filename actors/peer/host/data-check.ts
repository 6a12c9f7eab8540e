// Checks that a member's data directory is complete, so that a lost file is never taken for a first start.
//
// A first start writes its files in this order, and may be interrupted anywhere:
//
//   identity --> drivers --> (a restore: the Raft log) --> membership --> Raft log, address book, kubeconfig

import { existsSync } from 'node:fs';
import { holdsLog, nodeDisk } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { hasLeft } from '../../zone/pki/file-credentials.ts';
import { dataPaths } from './host-data.ts';

const REMEDY =
  'restore it from a copy; or run `skein peers remove` for this peer on another member, and join again with an empty data directory';

/** Rejects with corrupt if the directory is a member's and lacks its identity or membership. Creates no file. */
export async function checkDataDirectory(directory: string, isRestoring: boolean): Promise<void> {
  const paths = dataPaths(directory);
  if (await hasLeft(paths.credentials)) return;
  const missing = (path: string, remedy = REMEDY): SkeinError =>
    new SkeinError('corrupt', `${path} is missing from the data directory of a member: ${remedy}`, {
      path,
    });
  const hasIdentity = existsSync(paths.identity);
  if (existsSync(paths.credentials)) {
    if (hasIdentity) return;
    throw missing(paths.identity);
  }
  const hasLogDirectory = existsSync(paths.log);
  const hasRun = existsSync(paths.addressBook) || (hasLogDirectory && existsSync(paths.kubeconfig));
  if (hasRun) throw missing(paths.credentials);
  // A restore that was interrupted has written only the log, and starts again.
  if (!hasLogDirectory || (isRestoring && hasIdentity)) return;
  if (await holdsLog(nodeDisk(), paths.log)) {
    throw missing(
      paths.credentials,
      `if \`--restore\` was interrupted, run it again; otherwise ${REMEDY}`,
    );
  }
}
