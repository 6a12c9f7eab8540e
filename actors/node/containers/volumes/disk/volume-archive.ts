// Streams the files of a volume to and from a tar archive. The machine's `tar` does the work, so a hung disk blocks
// nothing else.

import { spawn } from 'node:child_process';
import { PassThrough, type Readable } from 'node:stream';
import { failed, ok, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { spawnUnprotected } from '../../../../objects/containers/processes/peer-protection.ts';
import { TORN_MARK } from '../../../../objects/storage/torn-copy.ts';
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
  return {
    child,
    ended,
    kill,
    sawChanges: () => /: file (changed|removed|shrank) /i.test(errorText),
  };
};

/** Whether a file or directory has changed since then. False also if `find` is not GNU's, and cannot tell. */
function hasChangedSince(path: string, sinceMs: number): Promise<boolean> {
  const args = ['-H', path, '-newerct', `@${(sinceMs / 1_000).toFixed(3)}`, '-print', '-quit'];
  const child = spawnUnprotected(() =>
    spawn('find', args, { detached: true, stdio: ['ignore', 'pipe', 'ignore'] }),
  );
  return new Promise((resolve) => {
    child.stdout.on('data', () => resolve(true));
    child.once('error', () => resolve(false)).once('close', () => resolve(false));
  });
}

function pack(path: string, isTorn: (sawChanges: boolean) => Promise<boolean>): Readable {
  const tar = startTar(['--numeric-owner', '-C', path, '-cf', '-', '.']);
  tar.child.stdin.end();
  const packed = new PassThrough();
  tar.child.stdout.pipe(packed, { end: false });
  packed.once('close', tar.kill);
  void tar.ended.then(async (done) => {
    if (!done.ok) packed.destroy(done.error);
    else if (await isTorn(tar.sawChanges())) packed.end(TORN_MARK);
    else packed.end();
  });
  return packed;
}

const packVolume = (path: string): Readable =>
  pack(path, (sawChanges) => Promise.resolve(sawChanges));

/** tar notices only a change to the file that it is reading, but a change to any other file also tears the copy. */
function packLiveVolume(path: string): Readable {
  // Rounded up, since the clock has only milliseconds. tar takes longer than that to start.
  const sinceMs = Date.now() + 1;
  return pack(path, async (sawChanges) => sawChanges || hasChangedSince(path, sinceMs));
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
  packLive: packLiveVolume,
  fill: fillVolume,
};
