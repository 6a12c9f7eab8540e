// Streams the files of a volume to and from a tar archive. The machine's `tar` does the work, so a hung disk blocks
// nothing else.

import { spawn } from 'node:child_process';
import { PassThrough, type Readable } from 'node:stream';
import { failed, ok, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { spawnUnprotected } from '../../../../objects/containers/processes/peer-protection.ts';
import type { VolumeArchives, VolumeFilling } from '../volume-archives.ts';

const STDERR_LIMIT = 4_096;
/** A client that fills a volume and sends nothing for this long is considered gone. */
const IDLE_TIMEOUT_MS = 120_000;
/**
 * `tar` exits with 1 if files change while it reads them, which is expected while pods write. On some machines it also
 * does so if files cannot be read.
 */
const CHANGED = 1;
const CHANGES = /: (file (changed|removed|shrank) |socket ignored)/i;

/**
 * Whether tar's error output only reports files that changed. A last line without a line feed was truncated by the size
 * limit.
 */
const reportsChanges = (errorText: string): boolean =>
  errorText
    .slice(0, errorText.lastIndexOf('\n'))
    .split('\n')
    .every((line) => CHANGES.test(line));

const startTar = (args: readonly string[]) => {
  const env = { ...process.env, LC_ALL: 'C' };
  const child = spawnUnprotected(() =>
    spawn('tar', args, { detached: true, stdio: ['pipe', 'pipe', 'pipe'], env }),
  );
  let errorText = '';
  child.stderr.on('data', (chunk: Buffer) => {
    errorText = (errorText + chunk.toString()).slice(0, STDERR_LIMIT);
  });
  // tar may exit before it has read all input. Its exit status gives the reason.
  child.stdin.on('error', () => undefined);
  const ended = new Promise<Result<unknown>>((resolve) => {
    child.once('error', ({ message }) =>
      resolve(failed(new SkeinError('unavailable', `this machine cannot run tar: ${message}`))),
    );
    child.once('close', (code) => {
      const why = errorText.trim().split('\n').at(-1) ?? '';
      const isDone = code === 0 || (code === CHANGED && reportsChanges(errorText));
      if (isDone) return resolve(ok(undefined));
      resolve(failed(new SkeinError('unavailable', `tar exited with ${code}: ${why}`)));
    });
  });
  const kill = (): void => {
    if (child.exitCode === null) child.kill('SIGKILL');
  };
  return { child, ended, kill };
};

function packVolume(path: string): Readable {
  const tar = startTar(['--numeric-owner', '-C', path, '-cf', '-', '.']);
  tar.child.stdin.end();
  const packed = new PassThrough();
  tar.child.stdout.pipe(packed, { end: false });
  packed.once('close', tar.kill);
  void tar.ended.then((done) => (done.ok ? packed.end() : packed.destroy(done.error)));
  return packed;
}

function fillVolume(path: string, over: () => void): VolumeFilling {
  const { child, ended, kill } = startTar(['--numeric-owner', '-C', path, '-xpf', '-']);
  let hereBytes = 0;
  const silence = setTimeout(kill, IDLE_TIMEOUT_MS);
  void ended.then(() => {
    clearTimeout(silence);
    over();
  });
  return {
    hereBytes: () => hereBytes,
    add: async (bytes) => {
      silence.refresh();
      hereBytes += bytes.length;
      // If the stream never drains, tar has exited, and `finish` reports why.
      if (!child.stdin.write(bytes)) {
        await Promise.race([ended, new Promise((taken) => child.stdin.once('drain', taken))]);
      }
    },
    finish: () => {
      child.stdin.end();
      return ended;
    },
  };
}

export const tarArchives: VolumeArchives = {
  pack: packVolume,
  fill: fillVolume,
};
