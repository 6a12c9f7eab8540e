// Connects the user's terminal to a process in a container, for exec and attach.

import { runExec, type ExecStreams } from './exec-socket.ts';
import type { PeerAccess } from '../kubeconfig/kubeconfig.ts';
import type { Terminal } from '../shell/terminal.ts';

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

/** Runs until the process ends, and resolves with its exit code. `argv` is the command of a new process. */
export async function joinTerminal(
  peer: PeerAccess,
  terminal: Terminal,
  path: string,
  argv: readonly string[],
  wants: Wants,
): Promise<number> {
  const onSize = wants.tty ? sizesOf(terminal) : undefined;
  const restore = wants.tty && wants.stdin ? rawInput(terminal) : () => undefined;
  try {
    return await runExec(peer, pathTo(path, argv, wants), {
      input: wants.stdin ? terminal.input : undefined,
      out: terminal.outStream,
      err: terminal.errStream,
      ...(onSize === undefined ? {} : { onSize }),
      interrupted: terminal.interrupted,
    });
  } finally {
    restore();
  }
}
