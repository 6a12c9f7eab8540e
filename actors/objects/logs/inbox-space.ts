// How full the inbox of logs is. Counting takes a look at each file there, so it is done seldom, or in small steps.

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';

/** A count is believed for so long, or until this process has added so much. */
const BELIEVED_MS = 60_000;
const BELIEVED_BYTES = 8 * 1024 * 1024;
/** Nothing is refused on an older count: somebody may have emptied the inbox. */
const REFUSING_MS = 1_000;
/** Files that are looked at in one turn: a fraction of a millisecond. */
const TURN_FILES = 100;

interface Count {
  readonly bytes: number;
  readonly atMs: number;
  /** By this process, since then. */
  addedBytes: number;
}

/** The last count of each inbox that this process hands logs to. */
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

/** Whether a file of this size fits. If so, it counts from now on. */
export function takeRoom(inbox: string, limitBytes: number, size: number): boolean {
  if (limitBytes === Infinity) return true;
  const ageOf = ({ atMs }: Count): number => Date.now() - atMs;
  const fits = ({ bytes, addedBytes }: Count): boolean => bytes + addedBytes + size <= limitBytes;
  let count = counts.get(inbox);
  if (
    count === undefined ||
    ageOf(count) > BELIEVED_MS ||
    count.addedBytes > BELIEVED_BYTES ||
    (!fits(count) && ageOf(count) > REFUSING_MS)
  ) {
    count = countNow(inbox);
  }
  if (!fits(count)) return false;
  count.addedBytes += size;
  return true;
}

/** The size of all files there. Leaves the event loop to others in between. */
export async function countInbox(inbox: string): Promise<number> {
  let bytes = 0;
  for (const [index, name] of readdirSync(inbox).entries()) {
    if (index % TURN_FILES === TURN_FILES - 1) await nextTurn();
    bytes += sizeOf(join(inbox, name));
  }
  return remember(inbox, bytes).bytes;
}
