// Reads the texts that -f names: files, directories, standard input and http addresses.

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import {
  abortWithin,
  callExternal,
  refusalDetails,
  SkeinError,
  withRetries,
} from '../../../runtime/index.ts';
import { refused } from '../../shell/failure.ts';
import { readInputBytes, type Terminal } from '../../shell/terminal.ts';

export interface ManifestText {
  /** The source as shown in messages: a path, an address, or `standard input`. */
  readonly source: string;
  readonly bytes: Uint8Array;
}

const BYTES_LIMIT = 32 * 1024 * 1024;
const FETCH_MS = 30_000;
const EXTENSIONS = /\.(ya?ml|json)$/i;

/** The file itself, or all .yaml, .yml and .json files in a directory. */
function filesOf(path: string, recursive: boolean): readonly string[] {
  let isDirectory: boolean;
  try {
    isDirectory = statSync(path).isDirectory();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why = code === 'ENOENT' ? 'there is no such file or directory' : (error as Error).message;
    throw refused(`Cannot read ${path}: ${why}.`);
  }
  if (!isDirectory) return [path];
  const names = readdirSync(path, { recursive, encoding: 'utf8' });
  return names
    .filter((name) => EXTENSIONS.test(name))
    .sort()
    .map((name) => join(path, name));
}

function readFile(path: string): ManifestText {
  const bytes = statSync(path).size;
  if (bytes > BYTES_LIMIT) throw refused(`${path} has ${bytes} bytes; ${BYTES_LIMIT} are allowed.`);
  try {
    return { source: path, bytes: readFileSync(path) };
  } catch (error) {
    throw refused(`Cannot read ${path}: ${(error as Error).message}.`);
  }
}

async function download(address: string, interrupted: AbortSignal): Promise<ManifestText> {
  const signal = abortWithin(interrupted, FETCH_MS);
  try {
    return await withRetries(signal, async () => {
      const request = { signal, followsRedirects: true };
      const response = await callExternal(new URL(address), request, BYTES_LIMIT);
      if (response.status < 300) return { source: address, bytes: response.body };
      const why = `the server answered ${response.status}`;
      throw new SkeinError('unavailable', why, refusalDetails(response, Date.now()));
    });
  } catch (error) {
    throw refused(`Cannot read ${address}: ${(error as Error).message}.`);
  }
}

/** All texts of one -f value, in order. Refuses what cannot be read. */
export async function textsOf(
  name: string,
  recursive: boolean,
  terminal: Terminal,
): Promise<readonly ManifestText[]> {
  if (name === '-') {
    return [{ source: 'standard input', bytes: await readInputBytes(terminal, BYTES_LIMIT) }];
  }
  if (/^https?:\/\//.test(name)) return [await download(name, terminal.interrupted)];
  return filesOf(resolve(terminal.directory, name), recursive).map(readFile);
}
