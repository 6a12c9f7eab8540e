// The program that the service runs: this executable, at a permanent path.

import {
  chmodSync,
  copyFileSync,
  existsSync,
  linkSync,
  realpathSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { isSea } from 'node:sea';

/** Where a single executable is put, so that it is on everybody's PATH. */
export const PROGRAM = '/usr/local/bin/skein';
/** Names the zone beside which this machine is creating one, until the owner has their rights in it. */
export const FOUNDER_MARK = `${PROGRAM}.founding`;

export interface PlacedProgram {
  readonly command: readonly string[];
  /** Deletes the saved previous program. */
  readonly commit: () => void;
  readonly rollBack: () => void;
}

/** Copies a single executable into place. It replaces an earlier version's executable even while that is running. */
export function placeProgram(): PlacedProgram {
  if (!isSea() || process.execPath === PROGRAM) {
    const command = isSea() ? [PROGRAM] : [process.execPath, realpathSync(process.argv[1]!)];
    return { command, commit: () => undefined, rollBack: () => undefined };
  }
  const fresh = `${PROGRAM}.new`;
  const previous = `${PROGRAM}.previous`;
  const hadOne = existsSync(PROGRAM);
  const commit = (): void => rmSync(previous, { force: true });
  copyFileSync(process.execPath, fresh);
  chmodSync(fresh, 0o755);
  commit();
  if (hadOne) linkSync(PROGRAM, previous);
  renameSync(fresh, PROGRAM);
  const rollBack = (): void => (hadOne ? renameSync(previous, PROGRAM) : rmSync(PROGRAM));
  return { command: [PROGRAM], commit, rollBack };
}
