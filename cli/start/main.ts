// Loads the bundled scripts beside this file, once per process: the command and the package's exports share them.

import { readFileSync } from 'node:fs';
import { isSea } from 'node:sea';
import { tuneAllocator } from './allocator.ts';
import { keepHeapSmall } from './heap-flags.ts';
import { openMachineCaches } from './machine-caches.ts';
import { openScripts, type CodeCaches } from './scripts.ts';

const folder = new URL('.', import.meta.url);
/** Written by scripts/compile.mjs. */
const builtCaches: CodeCaches = { read: (name) => readFileSync(new URL(`${name}.cache`, folder)) };

export { openScripts };
export const scripts = openScripts(folder, isSea() ? openMachineCaches() : builtCaches);

/** Runs the program `skein`. A line that begins with one of `frequentWords` needs only the small script `client`. */
export function launch(frequentWords: readonly string[]): void {
  const word = process.argv[2] ?? '';
  if (word === 'up' || word === 'join') {
    tuneAllocator();
    keepHeapSmall();
  }
  const script = scripts.exportsOf(frequentWords.includes(word) ? 'client' : 'skein');
  (script as { readonly main: () => void }).main();
}
