// npm's `prepare` script: builds the program before npm packs the project or installs it from a git URL, because git
// has only the sources.
import { existsSync, lstatSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const {
  _PACOTE_NO_PREPARE_: inner,
  npm_command: command,
  npm_config_cache: cache,
  npm_config_global: isGlobal,
  npm_config_global_prefix: prefix,
} = process.env;

/**
 * Works around npm/cli issue 6984. `npm install --global git+URL` first installs the temporary clone, and by mistake
 * does that globally too. A symlink to the clone then occupies the directory where the package is unpacked next, so the
 * installed files would be deleted with the clone.
 */
function clearPlace() {
  const place = join(prefix, 'lib', 'node_modules', 'skein');
  const isOurs = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink();
  if (!isOurs || realpathSync(place) !== process.cwd()) return;
  rmSync(place);
  mkdirSync(place);
}

// `npx skein` in a clone links the clone into npx's cache, which runs this script. A rebuild would then replace the
// program under running peers.
const isBuiltForNpx = command === 'exec' && existsSync(join('dist', 'program', 'skein.js'));

// Skips npm's inner install of the clone: it only fetches the build's dependencies, which setup.mjs installs anyway.
if (inner === undefined && !isBuiltForNpx) {
  if (isGlobal === 'true' && process.cwd().startsWith(realpathSync(cache))) clearPlace();
  await import('./setup.mjs');
}
