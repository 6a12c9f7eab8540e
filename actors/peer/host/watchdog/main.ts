// The watchdog's thread: samples the main thread, and if that hangs, logs its stack and kills the process.
//
// Pods are not affected, and the service manager starts the peer again. The hang counts as a crash, so a peer that
// keeps hanging starts in safe mode.

import { readFileSync, write } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { isatty } from 'node:tty';
import { workerData } from 'node:worker_threads';
import { createStreamLogger, createSystemClock } from '../../../../runtime/index.ts';
import { statFields } from '../../../node/containers/keeper/process-identity.ts';
import { hangOf, nextStall, type Stall, type ThreadSample } from './hang-detection.ts';
import type { WatchdogData } from './watchdog.ts';

const STACK_TIMEOUT_MS = 10_000;
/** The disk or the reader of the log may be what the main thread waits for. */
const WRITE_TIMEOUT_MS = 3_000;
const FRAMES_LIMIT = 30;
const MS_PER_TICK = 10;
/** On Linux, the main thread has the id of the process. */
const MAIN_THREAD = `${process.pid}/task/${process.pid}`;

const { heartbeats, errorPath, limits } = workerData as WatchdogData;

/** Without /proc, the CPU time of the whole process is used, and only that is evidence. */
function sampleMainThread(): ThreadSample {
  const common = {
    heartbeats: Atomics.load(heartbeats, 0),
    memoryBytes: process.memoryUsage.rss(),
  };
  const fields = statFields(MAIN_THREAD);
  if (fields === undefined) {
    const { user, system } = process.cpuUsage();
    return { ...common, cpuMs: (user + system) / 1_000, isRunnable: true };
  }
  // Indexes into proc(5)'s fields, minus 3: state 3, utime 14, stime 15.
  const cpuMs = (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK;
  return { ...common, cpuMs, isRunnable: fields[0] !== 'S' && fields[0] !== 'D' };
}

/** Pauses the main thread through the inspector, which opens no port. Never resolves during a system call. */
async function readStack(): Promise<readonly string[]> {
  const { Session } = await import('node:inspector');
  const session = new Session();
  session.connectToMainThread();
  const scripts = new Map<string, string>();
  session.on('Debugger.scriptParsed', ({ params }) => scripts.set(params.scriptId, params.url));
  return new Promise((resolve) => {
    session.once('Debugger.paused', ({ params }) => {
      const frames = params.callFrames.slice(0, FRAMES_LIMIT).map(({ functionName, location }) => {
        const { scriptId, lineNumber, columnNumber = 0 } = location;
        const where = `${scripts.get(scriptId)}:${lineNumber + 1}:${columnNumber + 1}`;
        return `${functionName || '<anonymous>'} (${where})`;
      });
      resolve(frames);
    });
    session.post('Debugger.enable');
    session.post('Debugger.pause');
  });
}

/** Where the thread waits in the kernel. */
function readSystemCall(): readonly string[] {
  try {
    return [`a system call (${readFileSync(`/proc/${MAIN_THREAD}/wchan`, 'latin1')})`];
  } catch {
    return ['a system call'];
  }
}

/** `process.stderr` of a thread goes through the main thread, so this writes to the file descriptor. */
const logHang = (why: string, frames: readonly string[]): Promise<void> =>
  new Promise((resolve) => {
    const stream = { isTTY: isatty(2), write: (text: string) => write(2, text, () => resolve()) };
    const stack = [why, ...frames].join('\n    at ');
    const log = createStreamLogger({ stream, clock: createSystemClock() });
    log.error('the main thread hangs; this peer exits and its pods keep running', { why, stack });
  });

async function endProcess(why: string): Promise<void> {
  const late = delay(STACK_TIMEOUT_MS, undefined);
  const frames = (await Promise.race([readStack().catch(() => late), late])) ?? readSystemCall();
  const recorded = writeFile(errorPath, `the main thread hung in ${frames[0]}: ${why}`);
  await Promise.race([
    Promise.allSettled([recorded, logHang(why, frames)]),
    delay(WRITE_TIMEOUT_MS),
  ]);
  // `process.exit` would end only this thread, and the main thread handles no signal.
  process.kill(process.pid, 'SIGKILL');
}

let stall: Stall | undefined;
const sampling = setInterval(() => {
  stall = nextStall(stall, sampleMainThread());
  const why = hangOf(stall, limits);
  if (why === undefined) return;
  clearInterval(sampling);
  void endProcess(why);
}, limits.intervalMs);
