// Copies files and directories to and from a container, as an archive that the container's `tar` handles.

import { mkdirSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, posix } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, pack, type ExtractOptions, type Headers } from 'tar-fs';
import type { OperationContext } from '../client/session.ts';
import { runExec } from '../client/streams/exec-socket.ts';
import { pathTo } from '../client/streams/joined-terminal.ts';
import { refused } from '../shell/failure.ts';

/** How much of the container command's error output is kept. */
const STDERR_LIMIT = 4_096;

export interface ContainerPath {
  readonly namespace: string;
  readonly pod: string;
  readonly container?: string | undefined;
  readonly path: string;
}

interface Streams {
  readonly input?: NodeJS.ReadableStream;
  readonly out?: Writable;
}

interface Ended {
  readonly code: number;
  readonly error: string;
}

/** Runs a command in the container. */
async function runThere(
  { client, terminal }: OperationContext,
  { pod, namespace, container }: ContainerPath,
  argv: readonly string[],
  { input, out = new PassThrough().resume() }: Streams = {},
): Promise<Ended> {
  const path = client.api.pods(namespace).path(pod, { subresource: 'exec' });
  const wants = { container, stdin: input !== undefined, tty: false };
  let stderr = '';
  const err = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      stderr = (stderr + chunk.toString('utf8')).slice(0, STDERR_LIMIT);
      done();
    },
  });
  const streams = { input, out, err, interrupted: terminal.interrupted };
  const code = await runExec(client, pathTo(path, argv, wants), streams);
  return { code, error: stderr.trim() };
}

function check({ code, error }: Ended, action: string): void {
  if (code === 0) return;
  const hint = code === 126 || code === 127 ? ' The container needs the program tar.' : '';
  const [why = ''] = error.split('\n');
  throw refused(`Cannot ${action}: ${why || `tar exited with code ${code}`}.${hint}`);
}

/** Throws if the container cannot make an archive. */
export async function expectTar(context: OperationContext, location: ContainerPath): Promise<void> {
  const ended = await runThere(context, location, ['/bin/sh', '-c', 'command -v tar || exit 127']);
  check({ ...ended, error: '' }, `copy files to and from ${location.pod}`);
}

export const isDirectory = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

export const isDirectoryThere = async (
  context: OperationContext,
  location: ContainerPath,
): Promise<boolean> =>
  (await runThere(context, location, ['test', '-d', location.path])).code === 0;

/** Makes sure that no program takes the path for a flag. */
const plainPath = (path: string): string => (path.startsWith('-') ? `./${path}` : path);

/** The destination path. If the target is an existing directory, the source keeps its name inside that directory. */
export const targetOf = (path: string, isInto: boolean, source: string): string =>
  isInto || path.endsWith('/') ? join(path, basename(source)) : path;

export interface UploadOptions {
  /** The flags of `tar` for owners, modes and times. */
  readonly tarFlags: readonly string[];
  /** Copies what the directory contains into `to`, and leaves the owner and mode of `to` as they are. */
  readonly isContent?: boolean;
  readonly onEntry?: (header: Headers) => void;
}

/** `source` is an absolute path, and gets the name `to.path`. */
export async function upload(
  context: OperationContext,
  source: string,
  to: ContainerPath,
  { tarFlags, isContent = false, onEntry }: UploadOptions,
): Promise<void> {
  const top = basename(source);
  const entries = isContent ? readdirSync(source) : [top];
  if (entries.length === 0) return;
  const archive = pack(isContent ? source : dirname(source), {
    entries,
    map: (header) => {
      onEntry?.(header);
      return isContent
        ? header
        : { ...header, name: posix.basename(to.path) + header.name.slice(top.length) };
    },
  });
  const argv = [
    'tar',
    '-xf',
    '-',
    ...tarFlags,
    '-C',
    plainPath(isContent ? to.path : posix.dirname(to.path)),
  ];
  const input = new PassThrough();
  const [ended] = await Promise.all([
    runThere(context, to, argv, { input }).finally(() => input.destroy()),
    pipeline(archive, input).catch((error: NodeJS.ErrnoException) => {
      // A premature close means that the container's command exited first; the command's result contains the reason.
      if (error.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
    }),
  ]);
  check(ended, `copy to ${to.pod}:${to.path}`);
}

export interface DownloadOptions {
  /** Whether `from` is a directory. */
  readonly isWhole: boolean;
  readonly isSkipped?: (header: Headers) => boolean;
}

/** `target` is the absolute path that the file or directory gets. */
export async function download(
  context: OperationContext,
  from: ContainerPath,
  target: string,
  { isWhole, isSkipped }: DownloadOptions,
): Promise<void> {
  const { terminal } = context;
  const into = isWhole ? target : dirname(target);
  mkdirSync(into, { recursive: true });
  const top = basename(from.path);
  const argv = isWhole
    ? ['tar', '-cf', '-', '-C', plainPath(from.path), '.']
    : ['tar', '-chf', '-', '-C', plainPath(dirname(from.path)), `./${top}`];
  const options: ExtractOptions & { readonly chown: boolean } = {
    // File owners in the container mean nothing on this machine.
    chown: false,
    ignore: (name, header) => {
      if (header !== undefined && isSkipped?.(header) === true) return true;
      const isLink = header?.type === 'symlink';
      if (isLink) terminal.err(`Skipped ${name}: it is a symbolic link.\n`);
      return isLink;
    },
    ...(isWhole ? {} : { map: (header) => ({ ...header, name: basename(target) }) }),
  };
  const out = new PassThrough();
  const written = pipeline(out, extract(into, options) as unknown as NodeJS.WritableStream);
  // The error is reported by the `await` below, after the command has ended.
  written.catch(() => undefined);
  const ended = await runThere(context, from, argv, { out });
  out.end();
  check(ended, `copy ${from.pod}:${from.path}`);
  await written;
}
