// Reads the executables that are sent to machines: from release archives, or this program itself.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { checkedArchive } from '../storage/tar-entries.ts';
import { VERSION } from '../version.ts';

const BLOCK_BYTES = 512;
/** By the field `e_machine` of an ELF header. */
const ARCHITECTURES: ReadonlyMap<number, string> = new Map([
  [62, 'x64'],
  [183, 'arm64'],
]);

export interface Release {
  readonly version: string;
  /** As Node names it: `x64` or `arm64`. */
  readonly architecture: string;
  /** Of the executable, as `sha256:HEX`. */
  readonly digest: string;
  /** The executable, compressed with gzip. */
  readonly compressed: Buffer;
}

export const digestOf = (bytes: Uint8Array): string =>
  `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

async function releaseOf(executable: Buffer, version: string, shown: string): Promise<Release> {
  const isElf = executable.length > 20 && executable.toString('latin1', 0, 4) === '\x7fELF';
  const architecture = isElf ? ARCHITECTURES.get(executable.readUInt16LE(18)) : undefined;
  if (architecture === undefined)
    throw refused(`${shown} has no Linux executable for x64 or arm64.`);
  const compressed = await promisify(gzip)(executable, { level: 1 });
  return { version, architecture, digest: digestOf(executable), compressed };
}

export async function readArchive(path: string): Promise<Release> {
  const notRelease = (why: string): Error =>
    refused(`${path} is not a release archive such as skein-${VERSION}-linux-x64.tar.gz: ${why}.`);
  if (!existsSync(path)) throw refused(`${path} does not exist.`);
  if (statSync(path).isDirectory()) throw notRelease('it is a folder');
  const tar = await promisify(gunzip)(readFileSync(path)).catch((error: Error) =>
    Promise.reject(notRelease(error.message)),
  );
  let offset = 0;
  let found: { readonly version: string; readonly start: number; readonly end: number } | undefined;
  // An entry is reported during the block that ends its header.
  async function* blocks(): AsyncGenerator<Uint8Array> {
    while (offset < tar.length) {
      offset += BLOCK_BYTES;
      yield tar.subarray(offset - BLOCK_BYTES, offset);
    }
  }
  const read = checkedArchive(blocks(), path, ({ name, sizeBytes }) => {
    const version = /^(?:\.\/)?skein-([^/]+)\/skein$/.exec(name)?.[1];
    if (version !== undefined) found = { version, start: offset, end: offset + sizeBytes };
  });
  while (found === undefined && (await read.next()).done !== true);
  if (found === undefined || found.end > tar.length) throw notRelease('it has no executable');
  return releaseOf(tar.subarray(found.start, found.end), found.version, path);
}

/** Throws unless the archives are of one version, and each for another architecture. */
export async function readArchives(
  paths: readonly string[],
  { directory }: Terminal,
): Promise<readonly Release[]> {
  const releases = await Promise.all(paths.map((path) => readArchive(resolve(directory, path))));
  const distinct = (field: 'version' | 'architecture'): number =>
    new Set(releases.map((one) => one[field])).size;
  if (distinct('version') > 1 || distinct('architecture') < releases.length)
    throw refused(
      `Give one archive for each architecture, all of one version, not ${paths.join(' and ')}.`,
    );
  return releases;
}

/** Where an archive of this version may be: here, beside this program, or in the clone that it was built in. */
function usualArchive(architecture: string, { directory }: Terminal): string | undefined {
  const program = dirname(isSea() ? process.execPath : process.argv[1]!);
  return [directory, program, join(program, '..', 'release')]
    .map((folder) => join(folder, `skein-${VERSION}-linux-${architecture}.tar.gz`))
    .find((path) => existsSync(path));
}

/** Returns the function that finds the release for an architecture, and reads each only once. */
export function releaseFinder(
  given: readonly Release[],
  terminal: Terminal,
): (architecture: string) => Promise<Release> {
  const read = new Map(given.map((one) => [one.architecture, Promise.resolve(one)]));
  const find = async (architecture: string): Promise<Release> => {
    if (given.length === 0) {
      if (isSea() && process.platform === 'linux' && process.arch === architecture)
        return releaseOf(readFileSync(process.execPath), VERSION, process.execPath);
      const archive = usualArchive(architecture, terminal);
      if (archive !== undefined) return readArchive(archive);
    }
    throw refused(
      `There is no release for ${architecture}: name skein-${given[0]?.version ?? VERSION}-linux-${architecture}.tar.gz with --archive.`,
    );
  };
  return (architecture) => {
    if (!read.has(architecture)) read.set(architecture, find(architecture));
    return read.get(architecture)!;
  };
}
