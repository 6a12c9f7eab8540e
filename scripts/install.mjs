// `npm run install-skein`: installs a copy of the built program as `skein`, so that the clone may change or be deleted.

import {
  accessSync,
  constants,
  existsSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { basename, delimiter, dirname, join } from 'node:path';
import { run, stop } from './commands.mjs';

/** @param {string} path @returns {boolean} whether this user can write to the folder, or create it */
function isWritable(path) {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch (error) {
    return error.code === 'ENOENT' && isWritable(dirname(path));
  }
}

/** @returns {string} npm's global prefix, or ~/.local where that needs root */
function choosePrefix() {
  const global = run('npm', ['prefix', '--global']).trim();
  const isUsable = ['bin', 'lib/node_modules'].every((name) => isWritable(join(global, name)));
  return isUsable ? global : join(homedir(), '.local');
}

/** @param {string} program @returns {string} what the user must do before `skein` runs that program; may be empty */
function pathAdvice(program) {
  const found = (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'skein'))
    .find((path) => existsSync(path));
  if (found !== undefined && realpathSync(found) === realpathSync(program)) return '';
  const problem =
    found === undefined ? 'Its folder is not in your PATH' : `${found} comes first in your PATH`;
  const ofBash = process.platform === 'darwin' ? '~/.bash_profile' : '~/.bashrc';
  const profile = basename(process.env.SHELL ?? '') === 'zsh' ? '~/.zshrc' : ofBash;
  return `${problem}. Run this line, and add it to ${profile}:\n\n  export PATH="${dirname(program)}:$PATH"\n`;
}

process.chdir(dirname(import.meta.dirname));
const prefix = choosePrefix();
const program = join(prefix, 'bin', 'skein');
const isOfNpm = (path) => realpathSync(path).endsWith(join('dist', 'program', 'skein.js'));
if (existsSync(program) && !isOfNpm(program)) {
  stop(`${program} exists, and npm has not installed it. Remove it, unless a service runs it.`);
}
const packed = mkdtempSync(join(tmpdir(), 'skein-package-'));
process.on('exit', () => rmSync(packed, { recursive: true, force: true }));
const quietly = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
// npm would link a folder, and from version 12 on it refuses a git URL.
run('npm', ['pack', '--pack-destination', packed, ...quietly]);
const tarball = join(packed, readdirSync(packed)[0]);
run('npm', ['install', '--global', '--prefix', prefix, tarball, ...quietly]);
console.log(`Installed ${run(program, ['--version']).trim()} as ${program}.`);
process.stdout.write(pathAdvice(program));
