// The executables that are sent to machines: from release archives, or made of this program.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { isSea } from 'node:sea';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import { refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { assertNotWindows } from '../shell/windows.ts';
import { userCache } from '../start/machine-caches.ts';
import { VERSION } from '../version.ts';
import { architectureOf } from './executable/elf.ts';
import { fetchLinuxNode } from './executable/linux-node.ts';
import { assembleExecutable } from './executable/single-executable.ts';
import { findMember } from './executable/tar-member.ts';

/** In an archive. The folder's name has the version. */
const EXECUTABLE = /^(?:\.\/)?skein-([^/]+)\/skein$/;

/** Parts are compressed on several cores, and gzip reads them as one file. */
const PART_BYTES = 8 << 20;

const archiveName = (version: string, architecture: string): string =>
  `skein-${version}-linux-${architecture}.tar.gz`;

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
  const architecture = architectureOf(executable);
  if (architecture === undefined)
    throw refused(`${shown} has no Linux executable for x64 or arm64.`);
  const starts = Array.from(
    { length: Math.ceil(executable.length / PART_BYTES) },
    (_, index) => index * PART_BYTES,
  );
  const parts = starts.map((start) =>
    promisify(gzip)(executable.subarray(start, start + PART_BYTES), { level: 4 }),
  );
  const compressed = Buffer.concat(await Promise.all(parts));
  return { version, architecture, digest: digestOf(executable), compressed };
}

export async function readArchive(path: string): Promise<Release> {
  const notRelease = (why: string): Error =>
    refused(`${path} is not a release archive such as ${archiveName(VERSION, 'x64')}: ${why}.`);
  if (!existsSync(path)) throw refused(`${path} does not exist.`);
  if (statSync(path).isDirectory()) throw notRelease('it is a folder');
  const tar = await promisify(gunzip)(readFileSync(path)).catch((error: Error) =>
    Promise.reject(notRelease(error.message)),
  );
  const member = await findMember(tar, EXECUTABLE, path);
  if (member === undefined) throw notRelease('it has no executable');
  return releaseOf(member.content, EXECUTABLE.exec(member.name)![1]!, path);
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
  const program = isSea() ? process.execPath : process.argv[1]!;
  const name = archiveName(VERSION, architecture);
  const packaged = join(dirname(program), '..', 'release', name);
  // A clone that was built again has the same version, but is another program.
  const isCurrent = existsSync(packaged) && statSync(packaged).mtimeMs >= statSync(program).mtimeMs;
  return [
    join(directory, name),
    join(dirname(program), name),
    ...(isCurrent ? [packaged] : []),
  ].find((path) => existsSync(path));
}

async function assembleRelease(architecture: string, terminal: Terminal): Promise<Release> {
  assertNotWindows('Without --archive, this command');
  const cache = userCache(terminal.environment, terminal.home);
  const node = await fetchLinuxNode(architecture, cache, terminal).catch((error: Error) => {
    if (terminal.interrupted.aborted) throw error;
    throw refused(
      `Cannot make the executable for ${architecture}, because ${error.message}\nNothing was changed. Try again, or name ${archiveName(VERSION, architecture)} with --archive.`,
    );
  });
  return releaseOf(assembleExecutable(node.executable), VERSION, "Node's package");
}

/** Returns the function that finds the release for an architecture, and reads each only once. */
export function releaseFinder(
  given: readonly Release[],
  terminal: Terminal,
): (architecture: string) => Promise<Release> {
  const read = new Map(given.map((one) => [one.architecture, Promise.resolve(one)]));
  const find = async (architecture: string): Promise<Release> => {
    if (given[0] !== undefined)
      throw refused(
        `There is no release for ${architecture}: name ${archiveName(given[0].version, architecture)} with --archive.`,
      );
    if (isSea() && process.platform === 'linux' && process.arch === architecture)
      return releaseOf(readFileSync(process.execPath), VERSION, process.execPath);
    const archive = usualArchive(architecture, terminal);
    if (archive === undefined) return assembleRelease(architecture, terminal);
    terminal.err(`Using ${archive}\n`);
    return readArchive(archive);
  };
  // One at a time, so that no download is still running when the failure of another ends the command.
  let previous: Promise<unknown> = Promise.resolve();
  return (architecture) => {
    if (!read.has(architecture)) {
      const release = previous.then(() => find(architecture));
      read.set(architecture, release);
      previous = release;
    }
    return read.get(architecture)!;
  };
}
