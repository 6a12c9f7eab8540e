// Which tests are quick, by their names: `tests/a/b.test.ts` is about the source file `a/b.ts` alone, and that touches nothing outside.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { adapters } from './adapter-list.ts';

/** From the project's root, without an ending. */
export const quickTests = (): readonly string[] =>
  readdirSync('tests', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => name.replace(/\.test\.ts$/, ''))
    .filter((name) => existsSync(`${name}.ts`))
    .filter((name) => !adapters.some((adapter) => `${name}.ts`.startsWith(adapter)))
    .map((name) => join('tests', `${name}.test`))
    .sort();
