// Finds the chain of files from which a claim is restored: a full backup, and the incremental ones that build on it.

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { refused } from '../shell/failure.ts';
import { openVolume } from '../../actors/index.ts';

export interface ClaimChain {
  /** The oldest first. */
  readonly files: readonly string[];
  /** Whether the files are send streams of snapshots, and not a tar archive. */
  readonly isSnapshot: boolean;
  /** The time of the newest file. */
  readonly createdAt: string;
}

/** The earlier backups of a chain are beside the later ones. Refuses if one is missing. */
export async function chainOf(file: string, passphrase: string): Promise<ClaimChain> {
  const read = async (path: string) => {
    const { label, manifest, close } = await openVolume(path, passphrase);
    await close();
    return { createdAt: label.createdAt, snapshot: manifest.snapshot };
  };
  const { createdAt, snapshot } = await read(file);
  const files = [file];
  for (let parent = snapshot?.parent; parent !== undefined;) {
    const path = join(dirname(dirname(file)), `${basename(parent)}.volumes`, basename(file));
    if (!existsSync(path) || files.includes(path)) {
      throw refused(
        `${files[0]} is incremental and needs ${path}: put the earlier backups of its chain beside it`,
      );
    }
    files.unshift(path);
    parent = (await read(path)).snapshot?.parent;
  }
  return { files, isSnapshot: snapshot !== undefined, createdAt };
}
