// Releases of Skein for tests: the published ones, cached under node_modules/.cache, and the one that this checkout makes.

import { execFile } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { oneAtATime } from '../one-at-a-time.ts';
import { PROGRAM } from '../program.ts';

const COMMITS = {
  '0.1.0': '947c74e',
  '0.2.0': 'df0274bb',
  '0.3.0': '8ddf11ba',
  '0.4.0': '8c7981a3',
  '0.5.0': '3db3760b',
} as const;
const CACHE = resolve('node_modules/.cache/releases');
const COMMAND_TIMEOUT_MS = 15 * 60_000;

export type ReleasedVersion = keyof typeof COMMITS;

/** Rejects with the command's standard error if it fails. */
async function run(cwd: string, command: string, ...args: readonly string[]): Promise<void> {
  await promisify(execFile)(command, args, { cwd, timeout: COMMAND_TIMEOUT_MS });
}

/** A folder of the cache. `fill` runs once; a folder that it did not finish is never returned. */
function cached(name: string, fill: (folder: string) => Promise<void>): Promise<string> {
  const folder = join(CACHE, name);
  return oneAtATime('releases', async () => {
    if (existsSync(folder)) return folder;
    const unfinished = `${folder}.unfinished`;
    rmSync(unfinished, { recursive: true, force: true });
    mkdirSync(unfinished, { recursive: true });
    await fill(unfinished);
    renameSync(unfinished, folder);
    return folder;
  });
}

/** Writes the files of a release's commit into `folder`. */
async function checkOut(version: ReleasedVersion, folder: string): Promise<void> {
  const tarball = join(folder, 'source.tar');
  await run('.', 'git', 'archive', `--output=${tarball}`, COMMITS[version]);
  await run(folder, 'tar', '-xf', tarball);
  rmSync(tarball);
}

/** The npm package of a release: from the folder of releases, or else built from the git history into `destination`. */
async function npmPackage(version: ReleasedVersion, destination: string): Promise<string> {
  const releases = process.env['SKEIN_RELEASES'] ?? '../shared/releases';
  const published = resolve(releases, `skein-${COMMITS[version]}.tgz`);
  if (existsSync(published)) return published;
  const source = mkdtempSync(join(tmpdir(), 'skein-release-'));
  try {
    await checkOut(version, source);
    await run(source, process.execPath, 'scripts/setup.mjs');
    await run(source, 'npm', 'pack', '--ignore-scripts', '--pack-destination', destination);
    return join(destination, `skein-${version}.tgz`);
  } finally {
    rmSync(source, { recursive: true });
  }
}

/** The path of a release's `skein.js`, installed from its npm package. */
export async function releasedProgram(version: ReleasedVersion): Promise<string> {
  const home = await cached(`skein-${COMMITS[version]}`, async (folder) => {
    writeFileSync(join(folder, 'package.json'), '{ "private": true }\n');
    const tarball = await npmPackage(version, folder);
    await run(folder, 'npm', 'install', '--no-audit', '--no-fund', '--prefer-offline', tarball);
  });
  return join(home, 'node_modules/skein/dist/program/skein.js');
}

/** The path of a release's archive for x64, made by the packaging script of its own commit, which needs postject. */
export async function releasedArchive(version: Exclude<ReleasedVersion, '0.1.0'>): Promise<string> {
  const name = `skein-${version}-linux-x64.tar.gz`;
  const program = await releasedProgram(version);
  const home = await cached(`archive-${version}`, async (folder) => {
    const source = join(folder, 'source');
    mkdirSync(source);
    await checkOut(version, source);
    // The npm package has what that commit's `prepackage` would build.
    cpSync(dirname(program), join(source, 'dist/program'), { recursive: true });
    // The packaging script imports compiled modules, which the npm package lacks.
    await run(source, resolve('node_modules/.bin/tsc'), '--project', '.', '--noCheck');
    await run(source, process.execPath, 'scripts/package.mjs', 'x64');
    renameSync(join(source, 'dist/release', name), join(folder, name));
    rmSync(source, { recursive: true });
  });
  return join(home, name);
}

/** The path of the single executable in a release's archive. */
export async function releasedExecutable(
  version: Exclude<ReleasedVersion, '0.1.0'>,
): Promise<string> {
  const archive = await releasedArchive(version);
  const home = await cached(`executable-${version}`, (folder) =>
    run(folder, 'tar', '-xzf', archive, '--strip-components=1'),
  );
  return join(home, 'skein');
}

/** The path of this checkout's archive for this machine, packaged again after each build or change of a script. */
export function currentArchive(): Promise<string> {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  const archive = resolve(`dist/release/skein-${version}-linux-${process.arch}.tar.gz`);
  const inputs = [PROGRAM, ...readdirSync('scripts').map((name) => join('scripts', name))];
  return oneAtATime('packaging', async () => {
    const packagedMs = statSync(archive, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    const isStale = inputs.some((path) => statSync(path).mtimeMs > packagedMs);
    if (isStale) await run('.', process.execPath, 'scripts/package.mjs');
    return archive;
  });
}
