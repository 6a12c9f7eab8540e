// The file in the directory of the Raft log that makes a peer start as a light peer.

import type { Disk } from '../log/disk.ts';
import { writeSmallFile } from '../log/small-file.ts';

export const LIGHT_MARKER = 'light';
export const SLICE_FILE = 'slice';

export async function isMarkedLight(disk: Disk, directory: string): Promise<boolean> {
  await disk.makeDirectory(directory);
  return (await disk.list(directory)).includes(LIGHT_MARKER);
}

/** The next start deletes the Raft log. */
export const markLight = (disk: Disk, directory: string): Promise<void> =>
  writeSmallFile(disk, directory, LIGHT_MARKER, {});

/** The next start joins the zone with an empty Raft log. */
export async function unmarkLight(disk: Disk, directory: string): Promise<void> {
  const names = await disk.list(directory);
  // The marker goes last. A partial replica that outlived its marker would be loaded, long outdated, when this peer
  // next becomes a light peer.
  for (const name of [SLICE_FILE, LIGHT_MARKER]) {
    if (names.includes(name)) await disk.remove(`${directory}/${name}`);
  }
  await disk.syncDirectory(directory);
}
