// The input and output of a command as an interface, so that tests can take the user's place.

import type { CommandPorts } from '../client/command-ports.ts';

/**
 * What happens when standard output is closed or cannot be written.
 *
 * - `finish`, the default: the command finishes its work. It fails afterwards, unless its reader has only stopped early.
 * - `end`: the program ends at once. Only for commands that change nothing and may print for ever.
 * - `ignore`: the output is only a log, and does not affect the exit code.
 */
export type OutputPolicy = 'finish' | 'end' | 'ignore';

/** The environment of one call of the program. */
export interface Terminal {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Standard input; nobody else reads it. */
  readonly input: NodeJS.ReadableStream;
  /** Standard output and error as streams, for data that is passed through. */
  readonly outStream: NodeJS.WritableStream;
  readonly errStream: NodeJS.WritableStream;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly directory: string;
  readonly home: string;
  readonly isRoot: boolean;
  /** True when a person uses the terminal. */
  readonly isInteractive: boolean;
  /** Aborts when the user wants the command to end (Ctrl-C). */
  readonly interrupted: AbortSignal;
  readonly setOutputPolicy: (policy: OutputPolicy) => void;
  /** Call this before printing a secret. If standard output is a file, only its owner can read it afterwards. */
  readonly makeOutputPrivate?: () => void;
  /** Default: those of this computer. */
  readonly ports?: CommandPorts;
}

/** Reads all of standard input. Rejects above `limitBytes`. */
export async function readInputBytes(terminal: Terminal, limitBytes: number): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of terminal.input) {
    const bytes = Buffer.from(chunk);
    length += bytes.length;
    if (length > limitBytes) {
      throw new Error(`standard input holds more than ${limitBytes} bytes: give less, or a file`);
    }
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}

/** Reads all of standard input as text. */
export const readInput = async (terminal: Terminal, limitBytes: number): Promise<string> =>
  Buffer.from(await readInputBytes(terminal, limitBytes)).toString('utf8');
