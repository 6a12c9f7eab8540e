// The service's data directory: the secrets of the first start, and data that is set aside.

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { dataEntries, type HostOptions } from '../../../actors/index.ts';
import { STAGED_BACKUP } from '../../backups/restore-flags.ts';

/**
 * Files that hold a secret until the peer is a member, so that the secret appears in no systemd unit or process list.
 */
const SECRETS = { 'token-file': 'join-token', 'passphrase-file': 'backup-passphrase' } as const;
const FIRST_START_FILES: readonly string[] = [...Object.values(SECRETS), STAGED_BACKUP];
const SET_ASIDE = 'set-aside-';

/** Stores the secrets, and returns the flags with which the peer joins or restores its cluster. */
export function firstStartFlags(options: HostOptions): readonly string[] {
  const { dataDirectory, join: joining, restore } = options;
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 });
  const secretFlag = (
    flag: keyof typeof SECRETS,
    secret: string | undefined,
  ): readonly string[] => {
    if (secret === undefined) return [];
    const path = join(dataDirectory, SECRETS[flag]);
    writeFileSync(path, secret, { mode: 0o600 });
    return [`--${flag}=${path}`];
  };
  return [
    ...(joining === undefined ? [] : [`--join=${joining.address}`]),
    ...secretFlag('token-file', joining?.token),
    ...(restore === undefined ? [] : [`--restore=${restore.file}`, '--yes']),
    ...(restore?.replacesOriginal === true ? ['--replaces-original'] : []),
    ...secretFlag('passphrase-file', restore?.passphrase),
    ...(options.mayMigrate === true ? ['--migrate'] : []),
  ];
}

export function forgetSecrets(dataDirectory: string): void {
  for (const name of FIRST_START_FILES)
    rmSync(join(dataDirectory, name), { recursive: true, force: true });
}

/** The paths of all files that Skein has put into the data directory. */
export function ownPaths(dataDirectory: string): readonly string[] {
  const names = existsSync(dataDirectory) ? readdirSync(dataDirectory) : [];
  const ofService = names.filter(
    (name) => FIRST_START_FILES.includes(name) || name.startsWith(SET_ASIDE),
  );
  return [...dataEntries(names), ...ofService].map((name) => join(dataDirectory, name));
}

function movePeerData(from: string, to: string): void {
  for (const name of dataEntries(readdirSync(from))) renameSync(join(from, name), join(to, name));
}

/** Moves the peer's files into a new subdirectory, because the directory itself may be a mount point. Returns its path. */
export function setDataAside(dataDirectory: string): string {
  const aside = mkdtempSync(join(dataDirectory, SET_ASIDE));
  movePeerData(dataDirectory, aside);
  return aside;
}

/** Undoes `setDataAside`. Files that a new peer has written since are deleted, unless that peer became a member. */
export function putDataBack(dataDirectory: string, aside: string): void {
  const newer = setDataAside(dataDirectory);
  if (!existsSync(join(newer, 'membership.json'))) rmSync(newer, { recursive: true });
  movePeerData(aside, dataDirectory);
  rmdirSync(aside);
}
