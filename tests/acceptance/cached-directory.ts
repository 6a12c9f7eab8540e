// Directories that take long to build, kept in node_modules/.cache until their recipe changes.

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { oneAtATime } from '../one-at-a-time.ts';

export function cachedDirectory(
  name: string,
  recipe: unknown,
  build: (directory: string) => Promise<unknown>,
): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(recipe)).digest('hex').slice(0, 12);
  const home = resolve('node_modules/.cache/acceptance', `${name}-${hash}`);
  return oneAtATime('acceptance', async () => {
    if (existsSync(home)) return home;
    const unfinished = `${home}.unfinished`;
    rmSync(unfinished, { recursive: true, force: true });
    mkdirSync(unfinished, { recursive: true });
    await build(unfinished);
    renameSync(unfinished, home);
    return home;
  });
}
