// Handles uncaught errors in all long-running processes: peers, keepers and fences.
//
//   an error from outside, or in the work for one connection, pod or file --> logged; the process continues without that work
//   a broken invariant --> logged; the process ends, because its memory can no longer be trusted, but the disk can
//
// This file has almost no imports, so that keepers stay small.

import { writeSync } from 'node:fs';

/** Also handles unhandled promise rejections. `report` must not throw. */
export function logUncaughtErrors(report: (error: Error) => void): void {
  process.on('uncaughtException', (error) => {
    report(error);
    if (error.name === 'BrokenInvariant') process.exit(1);
  });
}

/** For a process whose standard error is a file, which may be on a full disk. */
export function logToStandardError(error: Error): void {
  try {
    writeSync(2, `${new Date().toISOString()} ${error.stack ?? error.message}\n`);
  } catch {
    // The disk is full, and only this message is lost.
  }
}
