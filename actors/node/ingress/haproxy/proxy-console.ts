// A client for HAProxy's runtime API and master CLI, over their unix sockets.

import { connect } from 'node:net';
import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ProxyCommand } from '../proxy-update.ts';

/** A proxy that does not respond for this long is stuck. */
const RESPONSE_TIMEOUT_MS = 5_000;
const PROMPT = /(?:^|\n)> $/;

/** Sends commands one after the other. Errors: unavailable, and conflict when an answer is not the expected one. */
export function command(path: string, commands: readonly ProxyCommand[]): Promise<Result<void>> {
  return new Promise((settle) => {
    const socket = connect(path);
    const waiting = [...commands];
    let asked: ProxyCommand | undefined = { text: 'prompt', answer: /^/ };
    let response = '';
    const end = (result: Result<void>): void => {
      socket.destroy();
      settle(result);
    };
    const ask = ({ text }: ProxyCommand): void => void socket.write(`${text}\n`);
    socket.setEncoding('utf8');
    socket.setTimeout(RESPONSE_TIMEOUT_MS, () =>
      end(failed(new SkeinError('unavailable', 'the proxy does not answer'))),
    );
    socket.on('error', (error) => end(failed(asSkeinError(error))));
    socket.on('close', () =>
      end(failed(new SkeinError('unavailable', 'the proxy closed the connection'))),
    );
    socket.on('connect', () => ask(asked!));
    socket.on('data', (chunk: string) => {
      response += chunk;
      if (!PROMPT.test(response)) return;
      // While HAProxy reads a payload, it prompts for each line with a plus.
      const excerpt = response
        .replace(PROMPT, '')
        .replace(/^(\+ )+/, '')
        .trim();
      response = '';
      if (asked !== undefined && !asked.answer.test(excerpt)) {
        const what = asked.text.split('\n', 1)[0]!;
        end(failed(new SkeinError('conflict', `the proxy answers \`${what}\` with: ${excerpt}`)));
        return;
      }
      asked = waiting.shift();
      if (asked === undefined) end(ok(undefined));
      else ask(asked);
    });
  });
}

/**
 * Sends one command, and resolves with all output until the proxy closes the connection; undefined if nothing listens.
 */
export function sendCommand(path: string, text: string): Promise<string | undefined> {
  return new Promise((settle) => {
    // HAProxy closes the connection once our side has ended.
    const socket = connect(path, () => void socket.end(`${text}\n`));
    let response = '';
    socket.setEncoding('utf8');
    socket.setTimeout(RESPONSE_TIMEOUT_MS, () => socket.destroy());
    socket.on('data', (chunk: string) => (response += chunk));
    socket.on('error', () => settle(undefined));
    socket.on('close', () => settle(response));
  });
}

/** Calls back once when the process that listens on the socket has exited. Returns a function that stops watching. */
export function watchEnd(path: string, ended: () => void): () => void {
  const socket = connect(path);
  socket.on('error', () => undefined);
  socket.on('close', ended);
  // The output is discarded, but must be read to see the end of the stream.
  socket.resume().unref();
  return () => void socket.off('close', ended).destroy();
}

/** The HAProxy master process, and how often it has reloaded. */
export interface ProxyMaster {
  readonly pid: number;
  readonly reloads: number;
  /** Consecutive failed reloads, after which the previous configuration stays in effect. */
  readonly failures: number;
  /** The pid of the worker that accepts connections. */
  readonly worker: number | undefined;
  /** The pids of the workers that a reload has replaced, and that still have connections. */
  readonly oldWorkers: readonly number[];
}

export async function masterAt(path: string): Promise<ProxyMaster | undefined> {
  const response = await sendCommand(path, 'show proc');
  const found = /^(\d+)\s+master\s+(\d+)(?:\s+\[failed: (\d+)\])?/m.exec(response ?? '');
  if (found === null) return undefined;
  const [, pid, reloads, failures = '0'] = found;
  const worker = /^# workers\n(\d+)/m.exec(response ?? '')?.[1];
  const [, old = ''] = /^# old workers\n((?:\d.*\n)*)/m.exec(response ?? '') ?? [];
  return {
    pid: Number(pid),
    reloads: Number(reloads),
    failures: Number(failures),
    worker: worker === undefined ? undefined : Number(worker),
    oldWorkers: [...old.matchAll(/^\d+/gm)].map(Number),
  };
}
