// Adapter: copies volumes with rsync. The sending side is a daemon for one connection, in a chroot of the volume.

import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import {
  asSkeinError,
  failed,
  ok,
  runProgram,
  SkeinError,
  unwrap,
  type Result,
} from '../../../../runtime/index.ts';
import { spawnUnprotected } from '../../../objects/containers/processes/peer-protection.ts';
import type { CopyPass, CopyRequest, FileCopier } from './file-copier.ts';

const VERSION_TIMEOUT_MS = 10_000;
/** For flushing or measuring a whole volume. */
const DISK_TIMEOUT_MS = 1_800_000;
/** rsync sends keepalives, but not while it computes the checksum of one large file. */
const IDLE_TIMEOUT_SECONDS = 600;
const OUTPUT_LIMIT = 8_192;
/** Covers the resolution of file times, and the delay of a request. */
const CHANGE_MARGIN_MS = 10_000;
/** rsync's exit code if files were deleted while it ran. */
const VANISHED = 24;
/** Follows the last name in a list of changed files. No name is empty. */
const LIST_END = '\0';

const ARGUMENTS = [
  '--archive',
  '--hard-links',
  '--acls',
  '--xattrs',
  '--sparse',
  '--numeric-ids',
  '--modify-window=-1',
  // These belong to the file system.
  '--exclude=/lost+found',
  '--filter=-x btrfs.*',
  '--filter=-x system.*',
  `--timeout=${IDLE_TIMEOUT_SECONDS}`,
  '--info=progress2,stats2',
  '--no-human-readable',
  // The remote shell connects rsync to the stream on file descriptor 3, and ends with it. `cat` needs blocking pipes.
  "--rsh=sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3'",
  '--blocking-io',
];

const PASS_ARGUMENTS: Readonly<Record<CopyPass['type'], readonly string[]>> = {
  copy: ['--inplace', '--delete-before', '--no-inc-recursive'],
  compare: ['--inplace', '--delete', '--checksum'],
  // Not in place, which cannot separate two names of one file.
  verify: ['--checksum'],
};

function daemonConfig(path: string): string {
  const isRoot = process.getuid?.() === 0;
  return `use chroot = ${isRoot}
${isRoot ? 'uid = 0\ngid = 0' : ''}
numeric ids = yes
munge symlinks = no
reverse lookup = no
log file = /dev/null
[volume]
path = ${path}
read only = yes
`;
}

interface Started {
  readonly child: ChildProcess;
  /** Rejects unless the exit code is 0 or `harmless`. */
  readonly ended: Promise<void>;
  readonly kill: () => void;
}

function start(program: string, args: readonly string[], cwd: string, harmless = 0): Started {
  const env = { PATH: process.env['PATH'], LC_ALL: 'C' };
  const child = spawnUnprotected(() =>
    spawn(program, args, { cwd, env, detached: true, stdio: ['pipe', 'pipe', 'pipe', 'pipe'] }),
  );
  let errors = '';
  child.stderr.on(
    'data',
    (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(0, OUTPUT_LIMIT)),
  );
  for (const pipe of child.stdio) pipe?.on('error', () => undefined);
  const kill = (): void => {
    try {
      process.kill(-child.pid!, 'SIGKILL');
    } catch {
      // All of its processes have ended.
    }
  };
  const ended = new Promise<void>((resolve, reject) => {
    child.once('error', reject);
    // The remote shell would hold the pipes open.
    child.once('exit', kill);
    child.once('close', (code) => {
      const why =
        errors.split('\n').find((line) => line !== '' && !line.includes('vanished')) ??
        `exit code ${code}`;
      const isFull = /No space left on device|Disk quota exceeded/.test(errors);
      if (code === 0 || code === harmless) resolve();
      else
        reject(new SkeinError(isFull ? 'too-large' : 'unavailable', `${program} failed: ${why}`));
    });
  });
  return { child, ended, kill };
}

const flush = async (path: string): Promise<unknown> =>
  unwrap(await runProgram('sync', ['-f', path], { timeoutMs: DISK_TIMEOUT_MS }));

async function sendChanges(path: string, withinMs: number, stream: Duplex): Promise<void> {
  const since = `@${Math.floor((Date.now() - withinMs - CHANGE_MARGIN_MS) / 1_000)}`;
  const { child, ended, kill } = start(
    'find',
    ['.', '-type', 'f', '-newerct', since, '-print0'],
    path,
  );
  stream.once('close', kill).resume();
  if (stream.destroyed) kill();
  else child.stdout!.pipe(stream, { end: false });
  await ended;
  // `find` may have finished before the signal reached it.
  if (stream.destroyed) throw new SkeinError('unavailable', 'the stream of changed files was cut');
  stream.end(LIST_END);
}

async function sendFiles(path: string, stream: Duplex): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'skein-rsync-'));
  try {
    // Users choose the paths of some volumes, and those must not become lines of the configuration.
    await symlink(path, join(directory, 'volume'));
    await writeFile(join(directory, 'config'), daemonConfig(join(directory, 'volume')));
    const args = ['--server', '--daemon', `--config=${join(directory, 'config')}`, '.'];
    const { child, ended, kill } = start('rsync', args, directory, VANISHED);
    stream.once('close', kill).pipe(child.stdin!);
    if (stream.destroyed) kill();
    else child.stdout!.pipe(stream);
    await ended;
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function serve(
  path: string,
  { isFlushed, changedWithinMs }: CopyRequest,
  stream: Duplex,
): Promise<void> {
  if (isFlushed === true) await flush(path);
  await (changedWithinMs === undefined
    ? sendFiles(path, stream)
    : sendChanges(path, changedWithinMs, stream));
}

/** Yields the whole names of a list of changed files, which may be of any length. Throws if its end is missing. */
async function* namesIn(list: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let held = Buffer.alloc(0);
  for await (const chunk of list) {
    held = Buffer.concat([held, chunk]);
    // The last byte may be the end of the list.
    const length = held.subarray(0, -1).lastIndexOf(0) + 1;
    if (length > 0) yield held.subarray(0, length);
    held = held.subarray(length);
  }
  if (held.toString() !== LIST_END)
    throw new SkeinError('unavailable', 'the list of changed files is incomplete');
}

async function pull(path: string, pass: CopyPass): Promise<number> {
  const { connect, changedWithinMs } = pass;
  if (changedWithinMs === undefined) return runRsync(path, pass, undefined);
  const list = (await connect({ changedWithinMs })).end();
  try {
    const names = namesIn(list);
    const first = await names.next();
    if (first.done === true) return 0;
    const all = async function* (): AsyncGenerator<Buffer> {
      yield first.value;
      yield* names;
    };
    return await runRsync(path, pass, all());
  } finally {
    list.destroy();
  }
}

/** Copies the named files, or all files. Resolves with the number of files that differed. */
async function runRsync(
  path: string,
  { type, connect, onProgress, signal }: CopyPass,
  files: AsyncIterable<Buffer> | undefined,
): Promise<number> {
  const stream = await connect({ isFlushed: type === 'compare' });
  const selection = files === undefined ? [] : ['--files-from=-', '--from0'];
  const args = [...ARGUMENTS, ...PASS_ARGUMENTS[type], ...selection, 'source::volume/', './'];
  // The final pass has a source that does not change, so nothing may vanish.
  const { child, ended, kill } = start('rsync', args, path, type === 'verify' ? 0 : VANISHED);
  let output = '';
  child.stdout!.on('data', (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-OUTPUT_LIMIT);
    const percent = [...chunk.toString().matchAll(/(\d+)%/g)].at(-1)?.[1];
    if (percent !== undefined) onProgress(Number(percent));
  });
  const listed = files && pipeline(files, child.stdin!);
  if (listed === undefined) child.stdin!.end();
  else listed.catch(kill);
  const connection = child.stdio[3] as Duplex;
  stream.once('error', kill).pipe(connection).pipe(stream);
  stream.once('close', () => connection.end());
  signal.addEventListener('abort', kill);
  if (signal.aborted) kill();
  try {
    await ended;
    await listed;
  } finally {
    signal.removeEventListener('abort', kill);
    stream.destroy();
  }
  await flush(path);
  const transferred = /files transferred: (\d+)/.exec(output)?.[1];
  if (transferred === undefined) throw new SkeinError('unavailable', 'rsync reported no result');
  return Number(transferred);
}

const asResult = <T>(work: Promise<T>): Promise<Result<T>> =>
  work.then(ok, (error: unknown) => failed(asSkeinError(error)));

export const rsyncCopier: FileCopier = {
  whyUnsupported: async () => {
    const version = await runProgram('rsync', ['--version'], { timeoutMs: VERSION_TIMEOUT_MS });
    return version.ok && /^rsync\s+version v?(3\.(1\.3|[2-9])|[4-9])/.test(version.value)
      ? undefined
      : 'install the package rsync, in version 3.1.3 or later';
  },
  usedBytes: async (path) => {
    // du fails if a file vanishes, and still prints the sum.
    const used = await runProgram(
      'sh',
      ['-c', 'cd "$0" && { du -skx . 2>/dev/null; true; }', path],
      { timeoutMs: DISK_TIMEOUT_MS },
    );
    return used.ok ? ok(1024 * (Number.parseInt(used.value, 10) || 0)) : used;
  },
  serve: (path, request, stream) => asResult(serve(path, request, stream)),
  pull: (path, pass) => asResult(pull(path, pass)),
};
