// Loads the bundled scripts beside this file, once per process: the command and the package's exports share them.

import { tuneAllocator } from './allocator.ts';
import { keepHeapSmall } from './heap-flags.ts';
import { openScripts } from './scripts.ts';

export const scripts = openScripts(new URL('.', import.meta.url));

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
