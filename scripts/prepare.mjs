// npm runs this before it packs the project or installs it from a git URL: then it has only what git has, and no program.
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
 * `npm install --global git+URL` first installs the temporary clone, which by mistake is done globally as well. So a
 * link to the clone stands where the package is unpacked next, and what was installed is gone with the clone
 * (npm/cli issue 6984).
 */
function clearPlace() {
  const place = join(prefix, 'lib', 'node_modules', 'skein');
  const isOurs = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink();
  if (!isOurs || realpathSync(place) !== process.cwd()) return;
  rmSync(place);
  mkdirSync(place);
}

// `npx skein` in a clone links the clone into npx's cache, which runs this script: under running peers, if it built.
const isBuiltForNpx = command === 'exec' && existsSync(join('dist', 'program', 'skein.js'));

// That first time is for packages that are needed here, and those come anyway.
if (inner === undefined && !isBuiltForNpx) {
  if (isGlobal === 'true' && process.cwd().startsWith(realpathSync(cache))) clearPlace();
  await import('./setup.mjs');
}
