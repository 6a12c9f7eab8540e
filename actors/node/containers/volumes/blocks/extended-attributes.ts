// Reads and writes extended attributes and ACLs with `getfattr` and `setfattr`, for many open files at a time.

import { spawnSync } from 'node:child_process';
import { pathOf } from './open-paths.ts';

/** Far below the limits on open files and on arguments. */
export const BATCH_LIMIT = 500;
/** The others belong to the machine or its file system, as SELinux labels do. */
const SAVED = String.raw`^(user\.|trusted\.|security\.capability$|system\.posix_acl_)`;
const FILE_LINE = /^# file: .*\/(\d+)$/;

const isMissing = (error: NodeJS.ErrnoException | undefined): boolean => error?.code === 'ENOENT';

/** The lines of the files that have attributes, by descriptor. Undefined if the machine lacks the program. */
export function readAttributes(
  files: readonly number[],
): ReadonlyMap<number, readonly string[]> | undefined {
  const flags = ['--absolute-names', '--dump', '--encoding=hex', `--match=${SAVED}`];
  const { stdout, stderr, error } = spawnSync('getfattr', [...flags, ...files.map(pathOf)], {
    encoding: 'latin1',
    maxBuffer: Infinity,
  });
  if (isMissing(error)) return undefined;
  if (error !== undefined) throw error;
  // A pod may remove an attribute meanwhile, and a file system may have none.
  const failure = stderr
    .split('\n')
    .find((line) => line !== '' && !/No such attribute|not supported/.test(line));
  if (failure !== undefined) throw new Error(`cannot read extended attributes: ${failure}`);
  return new Map(
    stdout.split('\n\n').flatMap((section) => {
      const [first = '', ...lines] = section.split('\n');
      const [, file] = FILE_LINE.exec(first) ?? [];
      return file === undefined ? [] : [[Number(file), lines] as const];
    }),
  );
}

export function writeAttributes(files: ReadonlyMap<number, readonly string[]>): void {
  const dump = [...files].map(
    ([file, lines]) => `# file: ${pathOf(file)}\n${lines.join('\n')}\n\n`,
  );
  const input = Buffer.from(dump.join(''), 'latin1');
  const { status, stderr, error } = spawnSync('setfattr', ['--restore=-'], { input });
  if (isMissing(error))
    throw new Error('the backup has extended attributes: install the package attr on this machine');
  if (status !== 0)
    throw new Error(
      `cannot set extended attributes: ${error?.message ?? stderr.toString().trim()}`,
    );
}
