// Locates Prometheus' test scripts in Go's module cache. They are not part of this project.

import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const MODULE = 'github.com/prometheus/prometheus';
const VERSION = 'v0.316.0';

export interface Script {
  readonly name: string;
  readonly text: string;
}

async function download(): Promise<string | undefined> {
  try {
    const words = ['mod', 'download', '-json', `${MODULE}@${VERSION}`];
    const { stdout } = await promisify(execFile)('go', words);
    return (JSON.parse(stdout) as { Dir: string }).Dir;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Undefined if they are not there, and Go is not installed to fetch them. */
export async function scriptsOf(): Promise<readonly Script[] | undefined> {
  const { GOMODCACHE, GOPATH = join(homedir(), 'go') } = process.env;
  const cache = GOMODCACHE ?? join(GOPATH, 'pkg/mod');
  const known = join(cache, `${MODULE}@${VERSION}`);
  const home = existsSync(known) ? known : await download();
  if (home === undefined) return undefined;
  const directory = join(home, 'promql/promqltest/testdata');
  return readdirSync(directory)
    // Skein requires quotes around non-ASCII names. Unquoted ones are an experimental Prometheus feature.
    .filter((name) => name.endsWith('.test') && name !== 'unquoted_utf8_names.test')
    .sort()
    .map((name) => ({ name, text: readFileSync(join(directory, name), 'utf8') }));
}
