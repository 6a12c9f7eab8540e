// Writes the log of one container instance: CRI lines, rotated by size. The oldest files are archived or deleted.

import { closeSync, fstatSync, openSync, writeSync } from 'node:fs';
import { createLineCutter, criTime, formatCriLine } from '../../../objects/logs/cri-log.ts';
import type { CriStream, LineCutter } from '../../../objects/logs/cri-log.ts';
import { rotateFiles, type DisposeFile } from '../../../objects/logs/rotated-files.ts';

export interface LogFile {
  readonly write: (stream: CriStream, chunk: Buffer) => void;
  /** The stream ended, so its last incomplete line is written as well. */
  readonly endStream: (stream: CriStream) => void;
  readonly close: () => void;
}

export interface LogLimits {
  readonly logFileBytes: number;
  readonly logFiles: number;
}

/**
 * With a full or broken disk, lines are lost, but the container continues. The number of lost lines is logged when the
 * disk works again, and `noteLoss` is called.
 */
export function openLogFile(
  path: string,
  limits: LogLimits,
  letGo?: DisposeFile,
  noteLoss: () => void = () => undefined,
): LogFile {
  let file: number | undefined;
  let size = 0;
  let lost = 0;
  const cutters: Record<CriStream, LineCutter> = {
    stdout: createLineCutter(),
    stderr: createLineCutter(),
  };

  let lastMs = 0;
  let linesOfMs = 0;
  /** Gives each line within a millisecond its own nanosecond, because log searches paginate by time. */
  const timesFromNow = (): (() => string) => {
    const nowMs = Date.now();
    if (nowMs !== lastMs) linesOfMs = 0;
    lastMs = nowMs;
    const toMs = criTime(nowMs).slice(0, -'000000Z'.length);
    return () => `${toMs}${String(linesOfMs++).padStart(6, '0')}Z`;
  };

  const open = (): number => {
    file = openSync(path, 'a', 0o600);
    size = fstatSync(file).size;
    return file;
  };
  const rotate = (): void => {
    rotateFiles(path, limits.logFiles, letGo);
    const before = file;
    open();
    if (before !== undefined) closeSync(before);
  };
  const append = (lines: Buffer[], count: number): void => {
    try {
      if (lost > 0) {
        const note = Buffer.from(`skein: ${lost} lines of this log could not be written`);
        lines.unshift(formatCriLine(criTime(Date.now()), 'stderr', 'F', note));
      }
      const bytes = Buffer.concat(lines);
      if (size > 0 && size + bytes.length > limits.logFileBytes) rotate();
      const at = file ?? open();
      for (let done = 0; done < bytes.length;) done += writeSync(at, bytes, done);
      size += bytes.length;
      if (lost > 0) noteLoss();
      lost = 0;
    } catch {
      // Counted, and logged as soon as the disk accepts lines again.
      lost += count;
    }
  };
  const collect = (stream: CriStream, cut: (cutter: LineCutter, lines: Buffer[]) => void): void => {
    const lines: Buffer[] = [];
    cut(cutters[stream], lines);
    if (lines.length > 0) append(lines, lines.length);
  };

  // The log file must exist from the start, so that readers find it.
  append([], 0);
  return {
    write: (stream, chunk) => {
      const next = timesFromNow();
      collect(stream, (cutter, lines) => {
        cutter.push(chunk, (tag, text) => lines.push(formatCriLine(next(), stream, tag, text)));
      });
    },
    endStream: (stream) => {
      const next = timesFromNow();
      collect(stream, (cutter, lines) => {
        cutter.end((tag, text) => lines.push(formatCriLine(next(), stream, tag, text)));
      });
    },
    close: () => {
      if (file !== undefined) closeSync(file);
    },
  };
}
