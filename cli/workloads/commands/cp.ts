// `skein cp`: copies files and directories to and from a container, as an archive that the container's `tar` handles.

import { mkdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { PassThrough, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { extract, pack, type ExtractOptions } from 'tar-fs';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { runExec } from '../../client/streams/exec-socket.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { pathTo } from '../../client/streams/joined-terminal.ts';

const NAME = 'cp';
/** How much of the container command's error output is kept. */
const STDERR_LIMIT = 4_096;

/** A path in a container, or on this machine if there is no pod. */
interface CopyLocation {
  readonly namespace?: string;
  readonly pod?: string;
  readonly path: string;
}

/** Parses `[[NAMESPACE/]POD:]PATH`. A text that begins with a dot or a slash is always a local path. */
export function parseLocation(text: string): CopyLocation {
  const colon = text.indexOf(':');
  if (colon < 0 || /^[./]/.test(text)) return { path: text };
  const [pod = '', namespace, ...more] = text.slice(0, colon).split('/').toReversed();
  const path = text.slice(colon + 1);
  if (pod !== '' && namespace !== '' && more.length === 0 && path !== '') {
    return { pod, path, ...(namespace === undefined ? {} : { namespace }) };
  }
  throw wrongUsage(`${JSON.stringify(text)} is not [NAMESPACE/]POD:PATH.`);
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
  { args, session, terminal }: Invocation,
  { pod = '', namespace }: CopyLocation,
  argv: readonly string[],
  { input, out = new PassThrough().resume() }: Streams = {},
): Promise<Ended> {
  const { client, namespace: own } = await session();
  const path = client.api.pods(namespace ?? own).path(pod, { subresource: 'exec' });
  const wants = { container: args.text('container'), stdin: input !== undefined, tty: false };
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

const isDirectory = (path: string): boolean =>
  statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

const isDirectoryThere = async (invocation: Invocation, location: CopyLocation): Promise<boolean> =>
  (await runThere(invocation, location, ['test', '-d', location.path])).code === 0;

/** Makes sure that no program takes the path for a flag. */
const plainPath = (path: string): string => (path.startsWith('-') ? `./${path}` : path);

/** The destination path. If the target is an existing directory, the source keeps its name inside that directory. */
const targetOf = (path: string, isInto: boolean, source: string): string =>
  isInto || path.endsWith('/') ? join(path, basename(source)) : path;

async function upload(invocation: Invocation, from: string, to: CopyLocation): Promise<void> {
  const { args, terminal } = invocation;
  const source = resolve(terminal.directory, from);
  if (statSync(source, { throwIfNoEntry: false }) === undefined) {
    throw refused(`There is no file or directory ${from}.`);
  }
  const target = targetOf(to.path, await isDirectoryThere(invocation, to), source);
  const top = basename(source);
  const archive = pack(dirname(source), {
    entries: [top],
    map: (header) => ({ ...header, name: basename(target) + header.name.slice(top.length) }),
  });
  const owner =
    args.isSet('no-preserve') === true ? ['--no-same-permissions', '--no-same-owner'] : [];
  const argv = ['tar', ...owner, '-xmf', '-', '-C', plainPath(dirname(target))];
  const input = new PassThrough();
  const [ended] = await Promise.all([
    runThere(invocation, to, argv, { input }).finally(() => input.destroy()),
    pipeline(archive, input).catch((error: NodeJS.ErrnoException) => {
      // A premature close means that the container's command exited first; the command's result contains the reason.
      if (error.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
    }),
  ]);
  check(ended, `copy to ${to.pod}:${to.path}`);
}

async function download(invocation: Invocation, from: CopyLocation, to: string): Promise<void> {
  const { terminal } = invocation;
  const isWhole = await isDirectoryThere(invocation, from);
  const path = resolve(terminal.directory, to);
  const target = isWhole
    ? path
    : targetOf(to.endsWith('/') ? `${path}/` : path, isDirectory(path), from.path);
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
  const ended = await runThere(invocation, from, argv, { out });
  out.end();
  check(ended, `copy ${from.pod}:${from.path}`);
  await written;
}

export const cpCommand: Command = {
  name: NAME,
  summary: 'Copy files and directories to and from a container',
  usage: 'FILE [NAMESPACE/]POD:FILE | [NAMESPACE/]POD:FILE FILE',
  flags: {
    container: { short: 'c', value: 'NAME', help: 'which container, when there are several' },
    'no-preserve': { help: 'give files that are copied there the container’s owner and rights' },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein cp settings.conf web-0:/etc/web/', 'skein cp web-0:/var/log/web ./logs'],
  run: async (invocation) => {
    const [from, to, ...more] = invocation.args.positionals;
    if (from === undefined || to === undefined || more.length > 0) {
      throw wrongUsage('Specify a source and a destination: FILE POD:FILE, or POD:FILE FILE.');
    }
    const source = parseLocation(from);
    const target = parseLocation(to);
    if ((source.pod === undefined) === (target.pod === undefined)) {
      throw wrongUsage('Exactly one of the two paths must be in a pod: POD:FILE.');
    }
    if (target.pod === undefined) await download(invocation, source, target.path);
    else await upload(invocation, source.path, target);
  },
};
