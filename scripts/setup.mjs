// Sets up a fresh clone: checks Node's version, installs the locked packages, and builds. Fast when nothing changed.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const major = Number.parseInt(process.versions.node, 10);
const REQUIRED_NODE = 26;

function stop(sentence) {
  console.error(`skein: ${sentence}`);
  process.exit(1);
}

function run(command, args) {
  const done = spawnSync(command, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });
  if (done.error) stop(`cannot run ${command}: ${done.error.message}. Is it installed?`);
  if (done.status !== 0) stop(`\`${command} ${args.join(' ')}\` failed; its output is above.`);
}

/** Whether each package in the lock file is installed in its locked version. Optional packages may be missing. */
function isInstalled() {
  const installed = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(installed)) return false;
  const packagesIn = (path) => JSON.parse(readFileSync(path, 'utf8')).packages;
  const here = packagesIn(installed);
  // npm's record of installed packages is not updated when a package's folder is deleted by hand, so check the folder
  // too.
  const isThere = (path, version) =>
    here[path]?.version === version && existsSync(join(root, path));
  return Object.entries(packagesIn(join(root, 'package-lock.json'))).every(
    ([path, { version, optional }]) =>
      path === '' || isThere(path, version) || (optional && here[path] === undefined),
  );
}

/** tsc leaves the output of deleted or renamed sources in place, and mocha would keep running those stale tests. */
function removeStaleOutput() {
  const dist = join(root, 'dist');
  if (!existsSync(dist)) return;
  for (const name of readdirSync(dist, { recursive: true })) {
    const source = /^(.+)\.js(\.map)?$/.exec(name)?.[1];
    if (name.startsWith('program/')) continue;
    if (source === undefined || existsSync(join(root, `${source}.ts`))) continue;
    rmSync(join(dist, name));
  }
}

/** Whether the last file that the bundler writes is newer than its inputs, and its code caches are for this Node. */
function isBundled() {
  const writtenMs = (path) =>
    statSync(resolve(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = ['scripts', 'cli/dashboard/page'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true }).map((name) => join(folder, name)),
  );
  const inputs = [
    'dist/.tsbuildinfo',
    'package.json',
    'node_modules/.package-lock.json',
    ...sources,
  ];
  const bundledMs = writtenMs('dist/program/sbom.cdx.json');
  const nodeFile = join(root, 'dist', '.node-version');
  const isSameNode = existsSync(nodeFile) && readFileSync(nodeFile, 'utf8') === process.version;
  return isSameNode && inputs.every((path) => writtenMs(path) < bundledMs);
}

if (process.platform === 'win32') {
  stop(
    'this needs Linux or macOS. On Windows, clone Skein in WSL, and run this command there: `wsl --install` sets WSL up.',
  );
}
if (major < REQUIRED_NODE) {
  stop(`Node ${process.versions.node} is too old; Skein needs Node ${REQUIRED_NODE} or newer.`);
}
if (!isInstalled()) {
  console.error('Installing packages…');
  // Not `npm ci`: it refuses a lock file that lacks optional packages of other platforms, and not every registry has
  // them all. `--ignore-scripts`, because the project's own install script is this file. `--no-global`, because npm's
  // `install --global` may be running this file.
  const quietly = ['--no-save', '--no-audit', '--no-fund', '--loglevel=error'];
  run('npm', ['install', '--ignore-scripts', '--no-global', '--location=project', ...quietly]);
}
removeStaleOutput();
console.error('Building…');
run(process.execPath, [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', root]);
if (!isBundled()) run(process.execPath, [join(root, 'scripts', 'bundle.mjs')]);
