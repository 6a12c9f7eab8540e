// Adapter: the V8 code caches that the single executable writes on the machine where it runs.

import {
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import type { CodeCaches } from './scripts.ts';

/** Root's, and thus the service's. */
export const SYSTEM_CACHE = '/var/cache/skein';
/** Of each script. An upgrade runs two releases side by side. */
const VARIANTS_LIMIT = 3;
const WRITABLE_BY_OTHERS = 0o022;

/** As the XDG Base Directory Specification defines it. */
export function userCache(environment: NodeJS.ProcessEnv, home: string): string {
  const given = environment['XDG_CACHE_HOME'] ?? '';
  return join(isAbsolute(given) ? given : join(home, '.cache'), 'skein');
}

const nearestExisting = (path: string): string =>
  existsSync(path) ? path : nearestExisting(dirname(path));

/** A cache is code that will run, so no other user may be able to change it. Under sudo, HOME may be another user's. */
function createPrivateFolder(): string | undefined {
  const uid = process.geteuid?.();
  const isSystem = uid === 0 && process.env['XDG_CACHE_HOME'] === undefined;
  const cache = isSystem ? SYSTEM_CACHE : userCache(process.env, homedir());
  if (statSync(nearestExisting(cache)).uid !== uid) return undefined;
  const folder = join(cache, 'code');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const stats = lstatSync(folder);
  return stats.uid === uid && (stats.mode & WRITABLE_BY_OTHERS) === 0 ? folder : undefined;
}

function removeOldVariants(folder: string, name: string): void {
  const variants = readdirSync(folder)
    .filter((file) => file.startsWith(`${name}.`))
    .map((file) => join(folder, file))
    .toSorted((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs);
  for (const path of variants.slice(VARIANTS_LIMIT)) rmSync(path, { force: true });
}

/** Undefined if this user has no place for them. */
export function openMachineCaches(): CodeCaches | undefined {
  let folder: string | undefined;
  try {
    folder = createPrivateFolder();
  } catch {
    // The home directory is missing or read-only. Without caches, a start only takes longer.
  }
  if (folder === undefined) return undefined;
  const pathOf = (name: string, variant: string): string => join(folder, `${name}.${variant}`);
  return {
    read: (name, variant) => readFileSync(pathOf(name, variant)),
    write: (name, variant, cache) => {
      const partial = pathOf(name, `${variant}.${process.pid}`);
      try {
        writeFileSync(partial, cache, { mode: 0o600 });
        renameSync(partial, pathOf(name, variant));
        removeOldVariants(folder, name);
      } catch {
        // The disk is full or read-only, or another process has removed a file meanwhile.
        if (existsSync(partial)) rmSync(partial, { force: true });
      }
    },
  };
}
