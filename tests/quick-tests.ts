// Selects the quick tests by name: `tests/a/b.test.ts` is quick if it tests the source file `a/b.ts` and that file does
// no I/O.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { adapters } from './adapter-list.ts';

/** Paths from the project's root, without an extension. */
export const quickTests = (): readonly string[] =>
  readdirSync('tests', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => name.replace(/\.test\.ts$/, ''))
    .filter((name) => existsSync(`${name}.ts`))
    .filter((name) => !adapters.some((adapter) => `${name}.ts`.startsWith(adapter)))
    .map((name) => join('tests', `${name}.test`))
    .sort();
