// Adapter: reads the files of this package, which are in a folder, or embedded in the program if it is a single
// executable.

import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getAsset, isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';

/** Finds the package's root. Bundled code is in a different folder than its source, so paths start at the root. */
export function packageAround(file: string): string {
  let directory = dirname(file);
  while (!existsSync(join(directory, 'package.json'))) {
    if (directory === dirname(directory)) {
      throw new Error(`there is no package.json above ${file}: install the whole package`);
    }
    directory = dirname(directory);
  }
  return directory;
}

let root: string | undefined;

const pathOf = (name: string): string =>
  join((root ??= packageAround(fileURLToPath(import.meta.url))), name);

/** The text of a file that is named from the root of the package, such as `examples/hello.yaml`. */
export const packageText = (name: string): string =>
  isSea() ? getAsset(name, 'utf8') : readFileSync(pathOf(name), 'utf8');

/**
 * The first argument of `process.execPath` that makes it run a program of this package, such as `dist/program/skein.js`.
 * A single executable knows its programs by these names (scripts/single-file.cjs).
 */
export const packageProgram = (name: string): string => (isSea() ? name : pathOf(name));
