// Writes audit events to a file, as JSON Lines. A full file is rotated, and old files are deleted.
//
//   audit.log  --full-->  audit-2026-11-22T12-00-00.000Z.log  --too many or too old-->  deleted

import { open, readdir, rename, stat, unlink, type FileHandle } from 'node:fs/promises';
import { mkdirSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { asSkeinError, type Clock, type Logger } from '../../../../runtime/index.ts';
import type { AuditEvent } from '../audit-event.ts';

export interface AuditFileOptions {
  readonly path: string;
  /** The size at which a file is rotated. */
  readonly sizeBytes: number;
  /** How many old files are kept, and for how long; 0 for no limit. */
  readonly count: number;
  readonly ageMs: number;
}

export interface AuditSink {
  readonly write: (event: AuditEvent) => void;
  /** Resolves when all pending events have been written or given up. */
  readonly close: () => Promise<void>;
}

/** The most bytes that are buffered for a slow disk. Further events are dropped, and their number is logged. */
const WAITING_LIMIT_BYTES = 64 * 1024 * 1024;

export function createAuditFile(
  { path, sizeBytes, count, ageMs }: AuditFileOptions,
  clock: Clock,
  log: Logger,
): AuditSink {
  const folder = dirname(path);
  const ending = extname(path);
  const stem = path.slice(folder === '.' ? 0 : folder.length + 1, path.length - ending.length);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  let waiting: string[] = [];
  let waitingBytes = 0;
  let lost = 0;
  let file: { readonly handle: FileHandle; size: number } | undefined;
  let writing: Promise<void> | undefined;

  const opened = async () => {
    const handle = await open(path, 'a', 0o600);
    return { handle, size: (await handle.stat()).size };
  };

  const isOld = (name: string): boolean => name.startsWith(`${stem}-`) && name.endsWith(ending);
  const newestFirst = async () => (await readdir(folder)).filter(isOld).toSorted().toReversed();

  /**
   * The timestamp for the next rotated file's name. It is later than all existing ones, so that no file is overwritten
   * within one millisecond or after the clock was set back.
   */
  const nextTimeMs = async (): Promise<number> => {
    const times = (await newestFirst()).map((name) =>
      Date.parse(
        name
          .slice(stem.length + 1, name.length - ending.length)
          .replace(/T(\d\d)-(\d\d)-/, 'T$1:$2:'),
      ),
    );
    return Math.max(clock.wallMs(), (times.find(Number.isFinite) ?? 0) + 1);
  };

  const tidy = async (): Promise<void> => {
    for (const [i, name] of (await newestFirst()).entries()) {
      const at = join(folder, name);
      const isExpired = ageMs > 0 && clock.wallMs() - (await stat(at)).mtimeMs > ageMs;
      if (isExpired || (count > 0 && i >= count)) await unlink(at);
    }
  };

  const putAside = async (): Promise<void> => {
    const time = new Date(await nextTimeMs()).toISOString().replaceAll(':', '-');
    await file?.handle.close();
    file = undefined;
    await rename(path, join(folder, `${stem}-${time}${ending}`));
    await tidy();
  };

  const writeAll = async (): Promise<void> => {
    while (waiting.length > 0) {
      const lines = waiting;
      waiting = [];
      waitingBytes = 0;
      try {
        file ??= await opened();
        const text = Buffer.from(lines.join(''));
        if (file.size > 0 && file.size + text.length > sizeBytes) await putAside();
        file ??= await opened();
        await file.handle.appendFile(text);
        file.size += text.length;
      } catch (error) {
        lost += lines.length;
        await file?.handle.close().catch(() => undefined);
        file = undefined;
        log.error('audit events were dropped', { path, lost, why: asSkeinError(error).message });
      }
    }
    writing = undefined;
  };

  return {
    write: (event) => {
      const line = `${JSON.stringify(event)}\n`;
      if (waitingBytes + line.length > WAITING_LIMIT_BYTES) {
        if (lost++ % 1_000 === 0) {
          log.error('audit events were dropped', { path, lost, why: 'the disk is too slow' });
        }
        return;
      }
      waiting.push(line);
      waitingBytes += line.length;
      writing ??= writeAll();
    },
    close: async () => {
      await writing;
      await file?.handle.close();
      file = undefined;
    },
  };
}
