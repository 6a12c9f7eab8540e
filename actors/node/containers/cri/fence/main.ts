// The fence process: kills single-writer pods at their deadline, even if the peer and the engine are down.
//
//   each pod:   deadline set --renewed--> later deadline --near--> preStop hooks, stop signals
//                --passed--> containers killed, also new ones, until it is renewed
//
// It is started in the directory of its files, and ends when no pod is left to guard. If it is killed, its guard shell
// starts another.

import { existsSync, rmSync, watch } from 'node:fs';
import { createSingleFlight } from '../../../../../runtime/index.ts';
import { sinceBootMs } from '../../keeper/deadline.ts';
import { identityOf } from '../../keeper/process-identity.ts';
import { writeRecord } from '../../keeper/record-file.ts';
import { startGuardShell } from '../../keeper/guard-shell.ts';
import { logUncaughtErrors, logToStandardError } from '../../keeper/stray-errors.ts';
import { stopGracefully } from './engine-stop.ts';
import { CLAIM, fencedPods, readFencedPod, stopsAtMs, writeFired } from './fence-files.ts';
import type { FencedPod } from './fence-files.ts';
import { killContained } from './pod-processes.ts';

/**
 * Timers do not count time during suspension, and a notification of a changed file may get lost. So everything is
 * checked at least this often.
 */
const CHECK_INTERVAL_MS = 100;
/** Without any pod to watch, the process stays for this long, as the next single writer often starts soon. */
const IDLE_TIMEOUT_MS = 10_000;

process.umask(0o077);
// The deadlines must stay in force when the terminal or the peer ends.
for (const signal of ['SIGHUP', 'SIGINT'] as const) process.on(signal, () => {});

const directory = process.cwd();
const fired = new Set<string>();
const killing = createSingleFlight<boolean>();
let timer: NodeJS.Timeout | undefined;
let busyAtMs = sinceBootMs();

function checkDeadlines(): void {
  clearTimeout(timer);
  // The peer's data was removed, and all of its pods with it.
  if (!existsSync(directory)) return end();
  // After any error, the deadlines are checked again later.
  timer = setTimeout(checkDeadlines, CHECK_INTERVAL_MS);
  const nowMs = sinceBootMs();
  let nextMs = nowMs + CHECK_INTERVAL_MS;
  const uids = fencedPods(directory);
  for (const uid of uids) {
    // Reads the file again at the last moment, because the deadline may have been extended.
    const pod = readIfWhole(uid);
    if (pod === undefined) continue;
    if (stopsAtMs(pod) > nowMs) {
      fired.delete(uid);
      nextMs = Math.min(nextMs, stopsAtMs(pod));
    } else {
      enforce(uid, pod, nowMs);
      if (pod.untilMs > nowMs) nextMs = Math.min(nextMs, pod.untilMs);
    }
  }
  if (uids.length > 0) busyAtMs = nowMs;
  if (nowMs - busyAtMs > IDLE_TIMEOUT_MS && mayEnd()) return end();
  clearTimeout(timer);
  timer = setTimeout(checkDeadlines, Math.max(1, nextMs - sinceBootMs()));
}

/** One damaged file must not delay the deadlines of other pods. */
function readIfWhole(uid: string): FencedPod | undefined {
  try {
    return readFencedPod(directory, uid);
  } catch (error) {
    logToStandardError(error as Error);
    return undefined;
  }
}

function enforce(uid: string, pod: FencedPod, nowMs: number): void {
  const { containerIds, sandboxIds, isStarting, untilMs, graceful } = pod;
  const isFirst = !fired.has(uid);
  fired.add(uid);
  // Written before the first process is stopped, so that the peer knows the reason for each exit.
  try {
    if (isFirst) writeFired(directory, uid, Date.now());
  } catch {
    // The disk is full. The pod still ends, but the peer will not know why.
  }
  if (untilMs <= nowMs) {
    const ids = isStarting ? [...sandboxIds, ...containerIds] : containerIds;
    killing(uid, () => killContained(ids, pod.cgroup)).catch(logToStandardError);
  } else if (isFirst && graceful !== undefined) {
    for (const id of containerIds) {
      stopGracefully(id, pod, graceful).catch(logToStandardError);
    }
  }
}

/**
 * A peer first writes a pod's deadline file and then checks whether the fence process is running. So either the peer
 * starts another fence process, or this process sees the file.
 */
function mayEnd(): boolean {
  rmSync(CLAIM, { force: true });
  if (fencedPods(directory).length === 0) return true;
  claim();
  return false;
}

function end(): void {
  guardShell.dismiss();
  // Gives the guard shell time to read the message that dismisses it.
  setTimeout(() => process.exit(0), CHECK_INTERVAL_MS);
}

const claim = (): void => writeRecord(CLAIM, identityOf(process.pid));

claim();
logUncaughtErrors(logToStandardError);
const guardShell = startGuardShell({ script: 'exec "$@"', words: [] });
watch(directory, checkDeadlines).on('error', () => undefined);
checkDeadlines();
process.stdout.on('error', () => undefined);
process.stdout.write('guarding\n');
