// Sets aside a log that must not be used any more: moves its files to a directory beside it and starts a blank one.
//
//   marked (`fenced` is durable) --next start--> files moved one by one --> `fenced` renamed to `set-aside`
//                                                  \__ crash: the next start goes on __/
//
// Once the log is marked, nothing of it is ever used again, even after a crash.

import { z } from 'zod';
import type { Random } from '../../runtime/index.ts';
import type { Disk } from './disk.ts';
import { readSmallFile, writeSmallFile } from './small-file.ts';

/** How many logs that were set aside are kept for inspection. */
export const KEPT_ASIDE = 3;

/**
 * The file `markName` marks a log to be set aside. When that is done, the file `noteName` records what was set aside.
 */
const markName = 'fenced';
const noteName = 'set-aside';
const NAME_LIMIT = 2 ** 32;

const noteSchema = z.object({
  /** Why the log was set aside, as a sentence. */
  why: z.string(),
  /** The names of the sibling directories that hold logs which were set aside, newest first. */
  directories: z.array(z.string()),
});
type Note = z.infer<typeof noteSchema>;

export interface SetAside {
  readonly why: string;
  /** The directory that now contains the old log. */
  readonly directory: string;
}

/** Marks the log, so that the next start sets it aside. Does nothing when it is marked already. */
export async function markLog(
  disk: Disk,
  directory: string,
  why: string,
  random: Random,
): Promise<void> {
  if ((await disk.list(directory)).includes(markName)) return;
  const before = await readNote(disk, directory, noteName);
  const name = `${baseOf(directory)}.set-aside-${random.integer(NAME_LIMIT).toString(16)}`;
  const note: Note = { why, directories: [name, ...(before?.directories ?? [])] };
  await writeSmallFile(disk, directory, markName, note);
}

/** Sets a marked log aside, or continues after a crash; undefined when the log is not marked. */
export async function setMarkedLogAside(
  disk: Disk,
  directory: string,
): Promise<SetAside | undefined> {
  if (!(await disk.list(directory)).includes(markName)) return undefined;
  const release = await disk.lock(directory);
  try {
    const { why, directories } = (await readNote(disk, directory, markName))!;
    const target = beside(directory, directories[0]!);
    await moveFiles(disk, directory, target);
    for (const name of directories.slice(KEPT_ASIDE)) await removeLog(disk, directory, name);
    const note: Note = { why, directories: directories.slice(0, KEPT_ASIDE) };
    await writeSmallFile(disk, directory, markName, note);
    await disk.rename(`${directory}/${markName}`, `${directory}/${noteName}`);
    await disk.syncDirectory(directory);
    return { why, directory: target };
  } finally {
    await release();
  }
}

/**
 * Whether the current log replaced a log that was set aside. If so, an empty log does not mean that the peer is new.
 */
export async function wasSetAside(disk: Disk, directory: string): Promise<boolean> {
  return (await disk.list(directory)).includes(noteName);
}

/** Deletes a log that the zone no longer needs, except for the files in `kept`. The caller must hold the lock. */
export async function discardLog(
  disk: Disk,
  directory: string,
  why: string,
  kept: readonly string[],
): Promise<void> {
  if (!(await wasSetAside(disk, directory))) {
    await writeSmallFile(disk, directory, noteName, { why, directories: [] } satisfies Note);
  }
  for (const name of await disk.list(directory)) {
    const isKept = name === noteName || name.startsWith('lock.') || kept.includes(name);
    if (!isKept) await disk.remove(`${directory}/${name}`);
  }
  await disk.syncDirectory(directory);
}

async function moveFiles(disk: Disk, directory: string, target: string): Promise<void> {
  await disk.makeDirectory(target);
  const names = (await disk.list(directory)).filter(
    (name) => name !== markName && name !== noteName && !name.startsWith('lock.'),
  );
  for (const name of names) await disk.rename(`${directory}/${name}`, `${target}/${name}`);
  await disk.syncDirectory(target);
  await disk.syncDirectory(directory);
}

/** Removes a log that was set aside earlier. It is no error if the log has already been removed. */
async function removeLog(disk: Disk, directory: string, name: string): Promise<void> {
  const path = beside(directory, name);
  await disk.makeDirectory(path);
  for (const file of await disk.list(path)) await disk.remove(`${path}/${file}`);
  await disk.removeDirectory(path);
}

async function readNote(disk: Disk, directory: string, name: string): Promise<Note | undefined> {
  const found = await readSmallFile(disk, directory, name);
  return found === undefined ? undefined : noteSchema.parse(found);
}

const baseOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const beside = (directory: string, name: string): string =>
  `${directory.slice(0, directory.lastIndexOf('/'))}/${name}`;
