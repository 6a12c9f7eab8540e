// Creates stand-ins for the files and folders that a project mounts and that its copy lacks.

import { chownSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ComposeModel } from '../../../cli/compose/project.ts';
import { confinedPath } from './override.ts';

const USER_ID = 1000;

const looksLikeFile = (path: string): boolean =>
  /^[^.].*\.(?!d$)[a-z]+$|file$/i.test(basename(path));

function createFile(path: string, mode = path.endsWith('.sh') ? 0o755 : 0o644): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `# ${basename(path)}\n`, { mode });
}

function createFolder(path: string): void {
  for (const name of ['top.conf', 'run.sh', '.hidden', 'nested/inner.conf'])
    createFile(join(path, name));
  createFile(join(path, 'private.conf'), 0o600);
  chownSync(join(path, 'private.conf'), USER_ID, USER_ID);
  mkdirSync(join(path, 'empty'));
  symlinkSync('top.conf', join(path, 'link.conf'));
}

/** `root` is the machine's root directory. A folder whose name ends in `data` stays missing, as before a first start. */
export function createStandInFiles(root: string, directory: string, model: ComposeModel): void {
  const mounted = Object.values(model.services)
    .flatMap(({ volumes = [] }) => volumes)
    .filter(({ type, source }) => type === 'bind' && !source!.endsWith('data'))
    .map(({ source, target }) => ({
      path: source!,
      isFile: looksLikeFile(source!) && looksLikeFile(target),
    }));
  const files = [
    ...Object.values(model.secrets ?? {}),
    ...Object.values(model.configs ?? {}),
  ].flatMap(({ file }) => (file === undefined ? [] : { path: file, isFile: true }));
  for (const { path, isFile } of [...mounted, ...files].toSorted(
    (a, b) => a.path.length - b.path.length,
  )) {
    const confined = confinedPath(path, directory);
    if (!confined.startsWith(`${directory}/`) || existsSync(join(root, confined))) continue;
    if (isFile) createFile(join(root, confined));
    else createFolder(join(root, confined));
  }
}
