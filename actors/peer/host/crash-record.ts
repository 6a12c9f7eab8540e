// Records in the data directory how this run is going, so that the next start can tell a crash loop.
//
// Nothing is synced: the page cache outlives a process, and a record that a power loss damages counts as absent.

import { closeSync, openSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import {
  orUndefined,
  untraced,
  type Clock,
  type Processing,
  type Timer,
} from '../../../runtime/index.ts';
import { nextRun, safeModeOf, type RunRecord, type SafeMode } from '../crash-history.ts';
import { dataPaths } from './host-data.ts';

const STABLE_AFTER_MS = 60_000;
const TEXT_LIMIT = 400;

export interface CrashRecord {
  readonly safeMode: SafeMode | undefined;
  /** Undefined if the last run ended cleanly. */
  readonly crashesBefore: number | undefined;
  /**
   * Records which message is being handled; set only after an unclean shutdown. It costs two writes per actor message,
   * until this run is stable.
   */
  readonly processing: Processing | undefined;
  readonly ready: () => void;
  /** Records that this run ends because of an internal failure. */
  readonly failed: (why: string) => void;
  /** Call this when the peer has stopped. */
  readonly close: () => void;
}

/** The file that says why the last run failed. `path` is that of the crash record. */
export const errorPathOf = (path: string): string => `${path}.error`;

/** Call it only while no peer runs. */
export const forgetCrashes = (dataDirectory: string): void =>
  rmSync(dataPaths(dataDirectory).run, { force: true });

export function openCrashRecord(path: string, clock: Clock): CrashRecord {
  const tracePath = `${path}.trace`;
  const errorPath = errorPathOf(path);
  const reportPath = `${path}.report`;
  const read = (file: string): string | undefined => orUndefined(() => readFileSync(file, 'utf8'));
  const remove = (file: string): void => orUndefined(() => rmSync(file, { force: true }));
  const last = orUndefined(() => JSON.parse(read(path)!) as RunRecord | null) ?? undefined;
  const fatal = /"event": *"([^"]*)"/.exec(read(reportPath) ?? '')?.[1];
  const processing = read(tracePath)?.split('\n')[0] ?? '';
  const run = nextRun(last, { processing, error: read(errorPath) ?? fatal });
  [tracePath, errorPath, reportPath].forEach(remove);
  const save = (record: RunRecord): void =>
    orUndefined(() => writeFileSync(path, JSON.stringify(record), { mode: 0o600 }));
  save(run);

  const safeMode = safeModeOf(run);
  const trace = last && safeMode === undefined ? openTrace(tracePath, reportPath) : undefined;
  let hasFailed = false;
  let timer: Timer | undefined;
  const failed = (why: string): void => {
    if (!hasFailed) orUndefined(() => writeFileSync(errorPath, why.slice(0, TEXT_LIMIT)));
    hasFailed = true;
  };
  const onUncaught = ({ name, message }: Error): void => {
    if (name === 'BrokenInvariant') failed(message);
  };
  process.on('uncaughtExceptionMonitor', onUncaught);
  return {
    safeMode,
    crashesBefore: last && run.crashes,
    processing: trace?.processing,
    failed,
    ready: () => {
      if (safeMode !== undefined) return;
      save({ ...run, phase: 'ready' });
      timer = clock.setTimer(STABLE_AFTER_MS, () => {
        save({ phase: 'stable', crashes: 0 });
        trace?.close();
      });
    },
    close: () => {
      timer?.cancel();
      trace?.close();
      process.off('uncaughtExceptionMonitor', onUncaught);
      if (hasFailed) return;
      if (safeMode === undefined) remove(path);
      else save({ ...run, phase: 'retry' });
    },
  };
}

/** Keeps what is being processed in the first line of a file, and has V8 write a report if its heap runs out. */
function openTrace(
  path: string,
  reportPath: string,
): { processing: Processing; close: () => void } {
  let file = orUndefined(() => openSync(path, 'w', 0o600));
  const subjects: string[] = [];
  const write = (): void => {
    const line = `${subjects.join(': ').slice(0, TEXT_LIMIT)}\n`;
    if (file !== undefined) orUndefined(() => writeSync(file!, line, 0));
  };
  const { reportOnFatalError, filename } = process.report;
  const brief = { excludeNetwork: true, excludeEnv: true };
  Object.assign(process.report, { reportOnFatalError: true, filename: reportPath, ...brief });
  return {
    processing: (subject, work) => {
      if (file === undefined) return untraced(subject, work);
      subjects.push(subject);
      write();
      try {
        return work();
      } finally {
        subjects.pop();
        write();
      }
    },
    close: () => {
      if (file !== undefined) closeSync(file);
      file = undefined;
      orUndefined(() => rmSync(path, { force: true }));
      Object.assign(process.report, { reportOnFatalError, filename });
    },
  };
}
