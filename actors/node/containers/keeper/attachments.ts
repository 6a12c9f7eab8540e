// The clients attached to one running container: all get its output, and may share its input.

import type { Writable } from 'node:stream';
import type { ProcessConfig } from './keeper-protocol.ts';
import { resizeTerminal } from './script-terminal.ts';

/** Receives the output of a container in addition to its log. */
export interface AttachedOutput {
  readonly output: (stream: 'stdout' | 'stderr', bytes: Buffer) => void;
  /** Called after the last output. */
  readonly end: () => void;
}

export interface Attachment {
  /** False when the caller must wait for `drained`. */
  readonly input: (bytes: Buffer) => boolean;
  readonly inputEnd: () => void;
  readonly drained: (then: () => void) => void;
  readonly resize: (columns: number, rows: number) => void;
  readonly detach: () => void;
}

export interface Attachments {
  readonly attach: (output: AttachedOutput, stdin: boolean) => Attachment;
  readonly output: (stream: 'stdout' | 'stderr', bytes: Buffer) => void;
  readonly end: () => void;
}

/** `stdin` is undefined when the container has no input; input from clients is then dropped. */
export function createAttachments(
  pid: number,
  stdin: Writable | undefined,
  config: ProcessConfig,
): Attachments {
  const attached = new Set<AttachedOutput>();
  const input = config.stdin === true ? stdin : undefined;
  return {
    output: (stream, bytes) => {
      for (const { output } of attached) output(stream, bytes);
    },
    end: () => {
      for (const { end } of attached) end();
      attached.clear();
    },
    attach: (output, wantsInput) => {
      attached.add(output);
      const mine = wantsInput ? input : undefined;
      const inputEnd = (): void => {
        if (config.stdinOnce === true) mine?.end();
      };
      return {
        input: (bytes) => mine?.writable !== true || mine.write(bytes),
        inputEnd,
        drained: (then) => {
          const done = (): void => {
            mine?.off('drain', done).off('close', done);
            then();
          };
          mine?.on('drain', done).on('close', done);
        },
        resize: (columns, rows) => {
          if (config.tty === true) resizeTerminal(pid, columns, rows);
        },
        detach: () => {
          if (attached.delete(output)) inputEnd();
        },
      };
    },
  };
}
