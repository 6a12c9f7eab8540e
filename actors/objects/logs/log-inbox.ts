// The log inbox: the directory to which old pod log files are moved, and from which the peer archives them.
//
//   UID_CONTAINER_ATTEMPT.NUMBER.ENDED     ENDED is when it was last written, in milliseconds
//   .UID_CONTAINER_ATTEMPT.lost            empty; its time says when lines of this log were lost last

import { copyFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reserveInboxSpace } from './inbox-space.ts';
import { filesOfLog, type DisposeFile } from './rotated-files.ts';

export interface LogInbox {
  readonly path: string;
  /** The inbox is not emptied while the peer is down. Files beyond this size are deleted. */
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

/** Hands the files of the named log over to the archive. Without an inbox, they are deleted. */
export const handOverTo =
  (inbox: LogInbox | undefined, log: string): DisposeFile =>
  ({ path, number }) => {
    // The file is missing if the log writer has not opened it yet, or failed to open it.
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) return;
    if (inbox !== undefined && found.size > 0) {
      const name = `${log}.${String(number).padStart(6, '0')}.${Math.trunc(found.mtimeMs)}`;
      if (hasMoved(path, found.size, inbox, name)) return;
      noteLoss(inbox, log);
    }
    rmSync(path, { force: true });
  };

/** Never throws, because logging must continue whatever is wrong with the archive. */
function hasMoved(path: string, size: number, inbox: LogInbox, name: string): boolean {
  const target = join(inbox.path, name);
  try {
    if (!reserveInboxSpace(inbox.path, inbox.limitBytes, size)) return false;
    try {
      renameSync(path, target);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EXDEV') throw error;
      // The inbox is on another file system. The peer ignores files whose name starts with a dot.
      const copy = join(inbox.path, `.${name}`);
      try {
        copyFileSync(path, copy);
        renameSync(copy, target);
      } catch (failure) {
        // A partial copy would stay forever on a full disk.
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

/** Leaves a marker for the peer that lines of this log were lost. An empty file fits on most full disks. */
export function noteLoss(inbox: LogInbox | undefined, log: string): void {
  if (inbox === undefined) return;
  const path = join(inbox.path, `.${log}${LOSS}`);
  try {
    rmSync(path, { force: true });
    writeFileSync(path, '', { mode: 0o600 });
  } catch {
    // The marker is optional: the log itself shows which lines are missing.
  }
}

export const isLossNote = (name: string): boolean => name.startsWith('.') && name.endsWith(LOSS);

/**
 * Hands over all files of a finished log. The newest goes first, because the other files have their numbers in their
 * names, so the numbers stay the same if this is interrupted and repeated.
 */
export function handOverAll(path: string, letGo: DisposeFile): void {
  for (const file of filesOfLog(path).toReversed()) letGo(file);
}
