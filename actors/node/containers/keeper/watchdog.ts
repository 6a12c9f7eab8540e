// The watchdog: a shell that enforces a pod's deadline if its keeper is killed.
//
//   keeper --the deadline and the process groups, sent at each change--> its guard shell
//   keeper killed --> the shell starts the next keeper, and tells it the deadline
//     the next keeper has its own watchdog --> it ends the old shell
//     the deadline comes first             --> the old shell kills the groups

import { existsSync, rmSync } from 'node:fs';
import type { ProcessIdentity } from './keeper-protocol.ts';
import { WATCHDOG_RECORD } from './pod-files.ts';
import { identityOf, isAlive } from './process-identity.ts';
import { readRecordIfWhole, writeRecord } from './record-file.ts';
import { startGuardShell, type GuardShell } from './guard-shell.ts';
import { kill } from './stray-processes.ts';

/**
 * /proc/uptime is the clock of deadlines, in seconds with two decimals. Where it is missing, the shell cannot tell
 * how much time is left, and kills at once.
 */
const SCRIPT = `
due=\${told%%:*}
"$@" $due &
while read -r now _ < /proc/uptime && [ "\${now%.*}\${now#*.}0" -lt "$due" ]; do sleep 0.05; done
for group in \${told#*:}; do kill -s KILL -- "-$group"; done`;

export interface Watchdog {
  /** Sets the deadline, on the `sinceBootMs` clock. Without a deadline, no watchdog runs. */
  readonly set: (atMs: number | undefined) => void;
  /** Sends the current list of running process groups to the watchdog. */
  readonly tell: () => void;
}

/** Whether the last keeper of the pod in the current directory had a deadline when it ended. */
export const hadWatchdog = (): boolean => existsSync(WATCHDOG_RECORD);

/**
 * `groups` returns the pids of the process group leaders; `args` are the next keeper's arguments before the deadline.
 * The first `set` ends the previous keeper's watchdog.
 */
export function createWatchdog(groups: () => readonly number[], args: readonly string[]): Watchdog {
  let earlier = readRecordIfWhole(WATCHDOG_RECORD) as ProcessIdentity | undefined;
  let shell: GuardShell | undefined;
  let dueMs = 0;
  const line = (): string => `${Math.floor(dueMs)}:${groups().join(' ')}`;
  const sendLine = (): void => shell?.tell(line());
  return {
    tell: sendLine,
    set: (atMs) => {
      if (atMs === undefined) {
        shell?.dismiss();
        shell = undefined;
        rmSync(WATCHDOG_RECORD, { force: true });
      } else {
        dueMs = atMs;
        sendLine();
        shell ??= startGuardShell({ script: SCRIPT, words: args, started: record }, line());
      }
      if (earlier !== undefined && isAlive(earlier)) kill(earlier.pid, 'SIGKILL');
      earlier = undefined;
    },
  };
}

/** Without a shell the record names this keeper, because it must still show that the pod has a deadline. */
function record(pid = process.pid): void {
  try {
    writeRecord(WATCHDOG_RECORD, identityOf(pid) ?? identityOf(process.pid));
  } catch {
    // The disk is full. The next keeper will not find this watchdog, which then ends the pod at its last deadline.
  }
}
