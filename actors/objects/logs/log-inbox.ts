// Where the files of a log go that it no longer needs: a directory from which the peer takes them into its archive.
//
//   UID_CONTAINER_ATTEMPT.NUMBER.ENDED     ENDED is when it was last written, in milliseconds
//   .UID_CONTAINER_ATTEMPT.lost            empty; its time says when lines of this log were lost last

import { copyFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { takeRoom } from './inbox-space.ts';
import { filesOfLog } from './rotated-files.ts';
import type { LetGo } from './rotated-files.ts';

export interface LogInbox {
  readonly path: string;
  /** Nobody empties the inbox while the peer is down. Files beyond this size are deleted. */
  readonly limitBytes: number;
}

/** The log of one container instance. */
export interface LogName {
  readonly podUid: string;
  /** The container's name. */
  readonly name: string;
  readonly attempt: number;
}

export const logNameText = ({ podUid, name, attempt }: LogName): string =>
  `${podUid}_${name}_${attempt}`;

/** Hands files of the log with this name over to the archive. Without one, they are deleted. */
export const letGoTo =
  (inbox: LogInbox | undefined, log: string): LetGo =>
  ({ path, number }) => {
    // The writer has not opened it, or could not.
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) return;
    if (inbox !== undefined && found.size > 0) {
      const name = `${log}.${String(number).padStart(6, '0')}.${Math.trunc(found.mtimeMs)}`;
      if (hasMoved(path, found.size, inbox, name)) return;
      noteLoss(inbox, log);
    }
    rmSync(path, { force: true });
  };

/** A log must go on being written whatever is wrong with the archive, so this never throws. */
function hasMoved(path: string, size: number, inbox: LogInbox, name: string): boolean {
  const target = join(inbox.path, name);
  try {
    if (!takeRoom(inbox.path, inbox.limitBytes, size)) return false;
    try {
      renameSync(path, target);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
      // On another file system. Nobody takes a file with a dot in front.
      const copy = join(inbox.path, `.${name}`);
      try {
        copyFileSync(path, copy);
        renameSync(copy, target);
      } catch (failure) {
        // Half a copy would stay for ever on a disk that is full.
        rmSync(copy, { force: true });
        throw failure;
      }
      rmSync(path);
    }
    return true;
  } catch {
    return false;
  }
}

const LOSS = '.lost';

/** Leaves a sign for the peer that lines of this log could not be kept. An empty file fits on most disks that are full. */
export function noteLoss(inbox: LogInbox | undefined, log: string): void {
  if (inbox === undefined) return;
  const path = join(inbox.path, `.${log}${LOSS}`);
  try {
    rmSync(path, { force: true });
    writeFileSync(path, '', { mode: 0o600 });
  } catch {
    // The log itself says what is missing.
  }
}

export const isLossNote = (name: string): boolean => name.startsWith('.') && name.endsWith(LOSS);

/**
 * Hands over all files of a log that nobody writes any more. The newest goes first, because the numbers of the others
 * are in their names: so they stay the same if this is interrupted and done again.
 */
export function letGoAll(path: string, letGo: LetGo): void {
  for (const file of filesOfLog(path).toReversed()) letGo(file);
}
