// Copies a tar archive into a claim, or the files of a claim into an archive.
//
// An import is unpacked into a staging directory of the volume. Its files are moved into place only after all have
// arrived, so a failed import leaves the volume as it was.

import { PassThrough, type Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { refused } from '../shell/failure.ts';
import type { FileOwner } from './file-owners.ts';
import { ownerIn } from './tar-entries.ts';
import type { TransferPod } from './transfer-pod.ts';

/** A tar archive. Its stream throws unless the archive is complete and consistent. */
export interface ArchiveSource {
  readonly sizeBytes: number | undefined;
  /** Set for a folder whose owners mean nothing to containers. */
  readonly lacksOwners?: boolean;
  /** A folder's files all get `owner`, if it is given. */
  readonly read: (owner?: FileOwner) => AsyncIterable<Uint8Array>;
}

const STAGING = '.skein-import-';
const HAS_FILES = 3;

/** A plain `sync` waits for all disks of the machine. */
const SYNC = 'sync -f . 2>/dev/null || sync';

/** Defines `each`, which calls a function for each entry of a directory, except staging directories. */
const EACH = `each() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    case $entry in ./${STAGING}*/*) ;; ./${STAGING}*) continue ;; esac
    if [ -e "$entry" ] || [ -L "$entry" ]; then "$2" "$entry"; fi
  done
}`;

/** Databases refuse a directory with `lost+found`. */
const REFUSE_FILES = `${EACH}
rmdir lost+found 2>/dev/null || true
found() { exit ${HAS_FILES}; }
each . found`;

const RECEIVE = `rm -rf ./${STAGING}*
mkdir -m 700 "$1"; mkdir "$1/old"; mkdir -m 777 "$1/new"
tar --numeric-owner -xpf - -C "$1/new"
${SYNC}`;

/** `root.tar` carries the owner, mode and time of the top directory. */
const COMMIT = `${EACH}
staging=$1
tar --numeric-owner --no-recursion -cf "$staging/root.tar" -C "$staging/new" .
retire() { mv "$1" "$staging/old/"; }
adopt() { mv "$1" ./; }
each . retire
each "$staging/new" adopt
rmdir "$staging/new"
${SYNC}
exec 3<"$staging/root.tar"
rm -rf "$staging"
tar --numeric-owner -xpf - <&3
${SYNC}`;

const PACK = `tar --numeric-owner --exclude='./${STAGING}*' --exclude=./lost+found -cf - .`;

export async function hasFiles(pod: TransferPod): Promise<boolean> {
  const { code, error } = await pod.run(REFUSE_FILES, []);
  if (code !== 0 && code !== HAS_FILES) throw refused(`Cannot read the volume: ${error}`);
  return code === HAS_FILES;
}

/** The owner of the volume's top directory. The pod's only program that shows it is `tar`. */
export async function volumeOwner(pod: TransferPod): Promise<FileOwner> {
  const out = new PassThrough();
  const archive = buffer(out);
  const script = 'tar --numeric-owner --no-recursion -cf - .';
  const { code, error } = await pod.run(script, [], { out }).finally(() => out.end());
  if (code !== 0) throw refused(`Cannot read the volume: ${error || `exit code ${code}`}.`);
  return ownerIn(await archive);
}

async function receive(
  pod: TransferPod,
  staging: string,
  archive: AsyncIterable<Uint8Array>,
): Promise<void> {
  const input = new PassThrough();
  // The input also ends after a failure of the source, so that the pod's tar ends.
  const sent = pipeline(archive, input, { end: false }).finally(() => input.end());
  // The error is reported by the `await` below.
  sent.catch(() => undefined);
  try {
    const { code, error } = await pod.run(RECEIVE, [staging], { input });
    const failure = refused(
      `Cannot write to the volume, whose disk may be full: ${error || `exit code ${code}`}.`,
    );
    if (code !== 0 && !input.writableEnded) throw failure;
    // tar does not wait for what follows the archive's last block, but the source's checks do.
    input.removeAllListeners('data').resume();
    await sent;
    if (code !== 0) throw failure;
  } finally {
    input.destroy();
  }
}

/** Replaces the files of the volume. Owners, modes, links and times are kept. */
export async function importArchive(
  pod: TransferPod,
  archive: AsyncIterable<Uint8Array>,
): Promise<void> {
  const staging = `./${STAGING}${pod.name}`;
  // Ctrl-C must stop neither the cleanup nor the move.
  const toTheEnd = { interrupted: new AbortController().signal };
  try {
    await receive(pod, staging, archive);
    await pod.checkAlone();
  } catch (error) {
    // If this fails too, the next import frees the space.
    await pod.run('rm -rf "$1"', [staging], toTheEnd).catch(() => undefined);
    throw error;
  }
  const { code, error } = await pod.run(COMMIT, [staging], toTheEnd);
  if (code !== 0)
    throw refused(`Cannot move the files into place, so the volume is incomplete: ${error}.`);
}

/** Writes the volume's files to `out`, which it does not end. */
export async function exportArchive(pod: TransferPod, out: Writable): Promise<void> {
  const { code, error } = await pod.run(PACK, [], { out });
  if (code !== 0) throw refused(`Cannot read the volume: ${error || `exit code ${code}`}.`);
  await pod.checkAlone();
}
