// Connects a command to this process: its streams, its signals, its environment.

import { fchmodSync, fstatSync } from 'node:fs';
import { homedir } from 'node:os';
import type { OutputPolicy, Terminal } from './terminal.ts';

/** The exit codes that a shell expects after a signal. */
const SIGNAL_CODES = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 } as const;

const OWNER_ONLY = 0o600;

/** Only its owner and root can change a file's mode. */
function makeOutputPrivate(): void {
  const file = fstatSync(process.stdout.fd);
  if (file.isFile() && [0, file.uid].includes(process.getuid?.() ?? -1))
    fchmodSync(process.stdout.fd, OWNER_ONLY);
}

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
  let outputPolicy: OutputPolicy = 'finish';
  // The reader of our output may stop early, as in `skein drain m1 | head -1`. That is no reason to stop halfway.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE' && outputPolicy !== 'ignore' && process.exitCode !== 1) {
      process.stderr.write(`skein: Cannot write to standard output: ${error.message}.\n`);
      process.exitCode = 1;
    }
    if (outputPolicy === 'end') process.exit();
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
    setOutputPolicy: (policy) => (outputPolicy = policy),
    makeOutputPrivate,
  };
}

/** Ends the process after pipes have taken all output. Output that could not be written turns success into failure. */
export function exitWith(code: number): void {
  // A failed write calls back before the stream emits its error.
  process.stdout.write('', () => setImmediate(() => process.exit(code || process.exitCode)));
}
