// Connects a command to this process: its streams, its signals, its environment.

import { homedir } from 'node:os';
import type { Terminal } from './terminal.ts';

/** The exit codes that a shell expects after a signal. */
const SIGNAL_CODES = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;

/** The first signal asks the command to end; the second ends the process at once. */
export function processTerminal(): Terminal {
  const interrupt = new AbortController();
  const onSignal = (signal: NodeJS.Signals): void => {
    if (!interrupt.signal.aborted) interrupt.abort();
    else process.exit(SIGNAL_CODES[signal as keyof typeof SIGNAL_CODES]);
  };
  for (const signal of Object.keys(SIGNAL_CODES)) process.on(signal, onSignal);
  // If the parent process that started this program with an IPC channel is gone, it can no longer send signals.
  if (process.connected) process.on('disconnect', () => interrupt.abort());
  let isUnreadTheEnd = true;
  // The reader of our output may stop early: `skein get pods | head -1`.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (isUnreadTheEnd) process.exit(error.code === 'EPIPE' ? 0 : 1);
  });
  // Errors of standard error cannot be reported anywhere else.
  process.stderr.on('error', () => undefined);
  return {
    out: (text) => void process.stdout.write(text),
    err: (text) => void process.stderr.write(text),
    input: process.stdin,
    outStream: process.stdout,
    errStream: process.stderr,
    environment: process.env,
    directory: process.cwd(),
    home: homedir(),
    isRoot: process.getuid?.() === 0,
    isInteractive: process.stdin.isTTY && process.stdout.isTTY,
    interrupted: interrupt.signal,
    goOnUnread: () => (isUnreadTheEnd = false),
  };
}

/** Ends the process after pipes have taken all output. */
export function exitWith(code: number): void {
  process.stdout.write('', () => process.exit(code));
}
