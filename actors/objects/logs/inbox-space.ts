// Tracks the size of the log inbox. Measuring needs a stat of every file, so it is done rarely, or in small steps.

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** A measurement is cached for this long, or until this process has added `REMEASURE_AFTER_BYTES`. */
const SIZE_TTL_MS = 60_000;
const REMEASURE_AFTER_BYTES = 8 * 1024 * 1024;
/** A file is refused only if the size measurement is newer than this: the inbox may have been emptied since. */
const REFUSAL_TTL_MS = 1_000;
/** The number of files to stat per turn of the event loop, which takes a fraction of a millisecond. */
const TURN_FILES = 100;

interface Count {
  readonly bytes: number;
  readonly atMs: number;
  /** The bytes that this process has added since the measurement. */
  addedBytes: number;
}

/** The last measurement of each inbox that this process hands logs to. */
const counts = new Map<string, Count>();

const sizeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0;

function remember(inbox: string, bytes: number): Count {
  const count = { bytes, atMs: Date.now(), addedBytes: 0 };
  counts.set(inbox, count);
  return count;
}

const countNow = (inbox: string): Count =>
  remember(
    inbox,
    readdirSync(inbox).reduce((sum, name) => sum + sizeOf(join(inbox, name)), 0),
  );

/** Reserves space for a file of this size. Returns false if it does not fit. */
export function reserveInboxSpace(inbox: string, limitBytes: number, size: number): boolean {
  if (limitBytes === Infinity) return true;
  const ageOf = ({ atMs }: Count): number => Date.now() - atMs;
  const fits = ({ bytes, addedBytes }: Count): boolean => bytes + addedBytes + size <= limitBytes;
  let count = counts.get(inbox);
  if (
    count === undefined ||
    ageOf(count) > SIZE_TTL_MS ||
    count.addedBytes > REMEASURE_AFTER_BYTES ||
    (!fits(count) && ageOf(count) > REFUSAL_TTL_MS)
  ) {
    count = countNow(inbox);
  }
  if (!fits(count)) return false;
  count.addedBytes += size;
  return true;
}

/** The total size of the files in the inbox. Yields to the event loop between steps. */
export async function countInbox(inbox: string): Promise<number> {
  let bytes = 0;
  for (const [index, name] of readdirSync(inbox).entries()) {
    if (index % TURN_FILES === TURN_FILES - 1) await nextTurn();
    bytes += sizeOf(join(inbox, name));
  }
  return remember(inbox, bytes).bytes;
}
