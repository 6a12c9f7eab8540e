// Connects the user's terminal to a process in a container, for exec and attach.

import { runExec, type ExecStreams } from './exec-socket.ts';
import type { Client } from '../client.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';

/** Which streams are connected. */
export interface Wants {
  readonly container?: string | undefined;
  readonly stdin: boolean;
  /** Only used if the user has an interactive terminal. */
  readonly tty: boolean;
}

/** The API path of a session in a container. */
export function pathTo(path: string, argv: readonly string[], wants: Wants): string {
  const query = new URLSearchParams();
  for (const arg of argv) query.append('command', arg);
  if (wants.container !== undefined) query.set('container', wants.container);
  query.set('stdout', 'true');
  if (!wants.tty) query.set('stderr', 'true');
  if (wants.stdin) query.set('stdin', 'true');
  if (wants.tty) query.set('tty', 'true');
  return `${path}?${query.toString()}`;
}

/** Reports the size of the terminal at standard output. */
function sizesOf({ outStream }: Terminal): ExecStreams['onSize'] {
  const stream = outStream as NodeJS.WriteStream;
  if (!stream.isTTY) return undefined;
  return (tell) => {
    const onResize = (): void => tell(stream.columns, stream.rows);
    onResize();
    stream.on('resize', onResize);
    return () => void stream.off('resize', onResize);
  };
}

/**
 * Puts the terminal into raw mode, so that each key reaches the command at once. Returns a function that restores it.
 */
function rawInput({ input }: Terminal): () => void {
  const keyboard = input as NodeJS.ReadStream;
  if (!keyboard.isTTY) return () => undefined;
  keyboard.setRawMode(true);
  return () => void keyboard.setRawMode(false);
}

/** Rejects once one of the user's streams fails, as on a full disk or a closed pipe. */
function whenStreamFails(terminal: Terminal): Promise<never> {
  return new Promise((_resolve, reject) => {
    const fail = (action: string) => (error: Error) =>
      reject(refused(`Failed to ${action} of the command: ${error.message}.`));
    terminal.input.once('error', fail('read the input'));
    terminal.outStream.once('error', fail('write the output'));
    terminal.errStream.once('error', fail('write the error output'));
  });
}

/** Stays pending if the output cannot be written, which `whenStreamFails` reports. */
const whenFlushed = ({ outStream }: Terminal): Promise<void> =>
  new Promise((resolve) => {
    outStream.write('', (error) => {
      if (!error) resolve();
    });
  });

/**
 * Runs until the process ends, and resolves with its exit code. Rejects if a stream breaks. `argv` is the command of a
 * new process.
 */
export async function joinTerminal(
  client: Client,
  terminal: Terminal,
  path: string,
  argv: readonly string[],
  wants: Wants,
): Promise<number> {
  const onSize = wants.tty ? sizesOf(terminal) : undefined;
  const restore = wants.tty && wants.stdin ? rawInput(terminal) : () => undefined;
  const ended = new AbortController();
  const failure = whenStreamFails(terminal);
  const run = async (): Promise<number> => {
    const exitCode = await runExec(client, pathTo(path, argv, wants), {
      input: wants.stdin ? terminal.input : undefined,
      out: terminal.outStream,
      err: terminal.errStream,
      ...(onSize === undefined ? {} : { onSize }),
      interrupted: AbortSignal.any([terminal.interrupted, ended.signal]),
    });
    await whenFlushed(terminal);
    return exitCode;
  };
  try {
    return await Promise.race([failure, run()]);
  } finally {
    ended.abort();
    restore();
  }
}
