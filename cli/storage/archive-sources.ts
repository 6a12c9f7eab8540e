// Reads a local folder or a tar archive for an import, and refuses the files of a running database.

import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { basename } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { refused } from '../shell/failure.ts';
import type { ArchiveSource } from './claim-transfer.ts';
import { hasRealOwners, ownerFlags, type FileOwner } from './file-owners.ts';
import { fileIdOf, findWriter } from './folder-writers.ts';
import { checkedArchive, type TarEntry } from './tar-entries.ts';

const BLOCK_BYTES = 512;
const MOUNTS = '/proc/self/mounts';
const STDERR_LIMIT = 4_096;
const STOP_ADVICE =
  'A copy of a running database is damaged. Stop it, for example with `docker compose stop`, and retry.';

/** Files that are absent or empty after a clean stop. They also betray a database on another machine. */
const LOCK_FILES: ReadonlyMap<string, string> = new Map([
  ['postmaster.pid', 'PostgreSQL'],
  ['mongod.lock', 'MongoDB'],
]);

function refuseLockFile(shown: string, { name, sizeBytes }: TarEntry): void {
  const database = LOCK_FILES.get(basename(name));
  if (database === undefined || sizeBytes === 0) return;
  throw refused(
    `${shown} has ${name}, so ${database} is running or was not stopped cleanly. ${STOP_ADVICE} If it has crashed, start and stop it once.`,
  );
}

interface Listing {
  /** The paths of all entries, by their IDs. */
  readonly files: ReadonlyMap<string, string>;
  readonly entries: readonly TarEntry[];
  /** Changes when any entry does. */
  readonly digest: string;
}

/** Paths are bytes, because a file's name need not be UTF-8. */
function listFolder(folder: string): Listing {
  const files = new Map<string, string>();
  const entries: TarEntry[] = [];
  const hash = createHash('sha256');
  const paths = [Buffer.from(`${folder}/.`)];
  for (const path of paths) {
    const stats = lstatSync(path, { bigint: true });
    const name = path.toString().slice(`${folder}/./`.length);
    if (stats.isFile()) accessSync(path, constants.R_OK);
    for (const child of stats.isDirectory() ? readdirSync(path, 'buffer') : [])
      paths.push(Buffer.concat([path, Buffer.from('/'), child]));
    files.set(fileIdOf(stats), name);
    entries.push({ name, sizeBytes: stats.isFile() ? Number(stats.size) : 0 });
    hash.update(`${name}\0${stats.size} ${stats.mtimeNs}\0`);
  }
  return { files, entries, digest: hash.digest('hex') };
}

/** sudo-rs ignores `-E`, so the variables that find the program and the user's login are named. */
function sudoCommand(): string {
  const names = Object.keys(process.env).filter((name) =>
    /^(PATH|HOME|KUBECONFIG|SKEIN_\w+)$/.test(name),
  );
  return ['sudo env', ...names.toSorted().map((name) => `"${name}=$${name}"`)].join(' ');
}

/** Throws unless all of the folder can be read, and nothing writes to it. */
function quietListing(folder: string, shown: string): Listing {
  let listing: Listing;
  try {
    listing = listFolder(folder);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const remedy =
      code === 'EACCES'
        ? `Containers often write as another user: run this command as root, with \`${sudoCommand()} skein …\`.`
        : 'Stop the programs that write to it, and retry.';
    throw refused(`Cannot read ${shown}: ${message}. ${remedy}`);
  }
  const writer = findWriter(folder, listing.files);
  if (writer !== undefined) throw refused(`${shown} is in use: ${writer}. ${STOP_ADVICE}`);
  for (const entry of listing.entries) refuseLockFile(shown, entry);
  return listing;
}

/** This computer's `tar` keeps hard links, and names in any encoding. */
async function* packFolder(
  folder: string,
  shown: string,
  owner: FileOwner | undefined,
): AsyncGenerator<Uint8Array> {
  // Without COPYFILE_DISABLE, macOS adds a file for the attributes of each file.
  const env = { ...process.env, COPYFILE_DISABLE: '1', TAR_OPTIONS: '' };
  const version = String(spawnSync('tar', ['--version']).stdout);
  // macOS's tar keeps the holes of sparse files unasked.
  const flags = [
    ...(version.includes('GNU') ? ['--sparse'] : []),
    ...(owner ? ownerFlags(version, owner) : []),
  ];
  const child = spawn('tar', ['--numeric-owner', ...flags, '-cf', '-', '.'], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let errors = '';
  child.stderr.on(
    'data',
    (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(0, STDERR_LIMIT)),
  );
  const ended = new Promise<string | undefined>((resolve) => {
    child.once('error', ({ message }) => resolve(`${message}. Install tar`));
    child.once('close', (code) => resolve(code === 0 ? undefined : errors.trim()));
  });
  try {
    yield* child.stdout as AsyncIterable<Buffer>;
    const failure = await ended;
    if (failure !== undefined) throw refused(`Cannot read ${shown}: ${failure}.`);
  } finally {
    child.kill();
  }
}

/** Throws at once if the folder is in use. Its stream throws if the folder has changed by its end. */
export function folderSource(folder: string, shown: string): ArchiveSource {
  const { entries, digest } = quietListing(folder, shown);
  const blocks = entries.reduce((sum, one) => sum + 1 + Math.ceil(one.sizeBytes / BLOCK_BYTES), 0);
  const mounts = existsSync(MOUNTS) ? readFileSync(MOUNTS, 'utf8') : '';
  return {
    sizeBytes: blocks * BLOCK_BYTES,
    lacksOwners: !hasRealOwners(process.platform, mounts, realpathSync(folder)),
    async *read(owner): AsyncGenerator<Uint8Array> {
      yield* packFolder(folder, shown, owner);
      if (quietListing(folder, shown).digest !== digest)
        throw refused(`${shown} changed while it was copied. ${STOP_ADVICE}`);
    },
  };
}

async function* decompressed(
  chunks: AsyncIterable<Uint8Array>,
  shown: string,
): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  const first = await iterator.next();
  if (first.done === true) return;
  const all = async function* (): AsyncGenerator<Uint8Array> {
    yield first.value;
    yield* { [Symbol.asyncIterator]: (): AsyncIterator<Uint8Array> => iterator };
  };
  const isGzip = first.value[0] === 0x1f && first.value[1] === 0x8b;
  try {
    // The reader of the last stream gets the pipeline's error.
    yield* isGzip ? pipeline(Readable.from(all()), createGunzip(), () => undefined) : all();
  } catch (error) {
    throw refused(`Cannot read ${shown}: ${(error as Error).message}. Create it again.`);
  }
}

/** The stream of an archive that may be compressed with gzip. */
export async function* checkedStream(
  chunks: AsyncIterable<Uint8Array>,
  shown: string,
): AsyncGenerator<Uint8Array> {
  let entries = 0;
  yield* checkedArchive(decompressed(chunks, shown), shown, (entry) => {
    entries += 1;
    refuseLockFile(shown, entry);
  });
  // `tar` writes such an archive after a mistyped name.
  if (entries === 0)
    throw refused(
      `${shown} is an archive without entries. To empty a volume, import an empty folder.`,
    );
}

export const isFolder = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
