// The environment file of the systemd service, into which `skein install` copies its proxy variables.

import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { PROXY_VARIABLES, writeFileAtomicSync, type Environment } from '../../../runtime/index.ts';
import { CONFIGURATION_DIRECTORY } from './installation-record.ts';

export const ENVIRONMENT_FILE = `${CONFIGURATION_DIRECTORY}/environment`;

/**
 * A variable that is set replaces both of its spellings in the file, and all other lines stay. Returns the names that
 * were copied. Only root can read the file, because a proxy's URL may contain a password.
 */
export function saveProxyVariables(env: Environment, file = ENVIRONMENT_FILE): readonly string[] {
  const names = PROXY_VARIABLES.filter((name) => env[name] !== undefined);
  if (names.length === 0) return names;
  const replaced = new RegExp(`^\\s*(${names.join('|')})\\s*=|^$`, 'i');
  const old = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const added = names.map(
    (name) => `${name}="${env[name]!.replace(/\s+/g, ' ').replace(/["\\`$]/g, '\\$&')}"`,
  );
  mkdirSync(dirname(file), { recursive: true });
  const lines = [...old.filter((line) => !replaced.test(line)), ...added];
  writeFileAtomicSync(file, `${lines.join('\n')}\n`, { mode: 0o600 });
  return names;
}
