// Runs a command in a container over a WebSocket: the first byte of each message names the stream.

import { WebSocket } from 'ws';
import type { Client } from '../client.ts';
import { repeatUntilAborted } from '../command-ports.ts';
import { EXIT, refused, unreachablePeer, type CommandFailure } from '../../shell/failure.ts';

const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;
const PROTOCOL = 'v5.channel.k8s.io';
/** Pings this often, so that proxies do not close a quiet connection. */
const PING_INTERVAL_MS = 20_000;
/** When this much input is unsent, reading pauses. */
const UNSENT_LIMIT_BYTES = 1024 * 1024;

export interface ExecStreams {
  /** Undefined when the command gets no input. */
  readonly input: NodeJS.ReadableStream | undefined;
  readonly out: NodeJS.WritableStream;
  readonly err: NodeJS.WritableStream;
  /** Calls `onResize` now and whenever the terminal's size changes. Returns a function that stops it. */
  readonly onSize?: (onResize: (columns: number, rows: number) => void) => () => void;
  readonly interrupted: AbortSignal;
}

interface EndStatus {
  readonly status?: string;
  readonly message?: string;
  readonly reason?: string;
  readonly details?: { readonly causes?: readonly { reason?: string; message?: string }[] };
}

/** The command's exit code, from the Status that ends the session. Throws when the command never ran. */
export function exitCodeOf(text: string): number {
  const { status, message = 'the command failed', reason, details } = JSON.parse(text) as EndStatus;
  if (status === 'Success') return EXIT.done;
  const cause = details?.causes?.find((one) => one.reason === 'ExitCode');
  if (reason === 'NonZeroExitCode' && cause !== undefined) return Number(cause.message);
  throw refused(message);
}

const frame = (channel: number, bytes: Uint8Array | string): Buffer =>
  Buffer.concat([Buffer.of(channel), Buffer.from(bytes)]);

function pumpInput(socket: WebSocket, input: NodeJS.ReadableStream): void {
  input.on('data', (chunk: Buffer | string) => {
    if (socket.readyState !== WebSocket.OPEN) return;
    if (socket.bufferedAmount > UNSENT_LIMIT_BYTES) input.pause();
    socket.send(frame(CHANNEL.stdin, Buffer.from(chunk)), () => {
      if (socket.bufferedAmount <= UNSENT_LIMIT_BYTES) input.resume();
    });
  });
  input.on('end', () => {
    if (socket.readyState === WebSocket.OPEN) socket.send(Buffer.of(CHANNEL.close, CHANNEL.stdin));
  });
}

/** The error in the answer to a refused upgrade. */
export async function refusalOf(
  response: AsyncIterable<Buffer>,
  code: number,
  action = 'exec',
): Promise<CommandFailure> {
  const chunks: Buffer[] = [];
  for await (const chunk of response) chunks.push(chunk);
  try {
    const { message } = JSON.parse(Buffer.concat(chunks).toString('utf8')) as EndStatus;
    if (message !== undefined) return refused(message, { code, reason: '' });
  } catch {
    // The answer is not a Status, so only the code is known.
  }
  return refused(`The peer answered ${code} to ${action}.`, { code, reason: '' });
}

/** Writes output, and pauses the socket while the reader is slower. */
function passOn(socket: WebSocket, stream: NodeJS.WritableStream, bytes: Uint8Array): void {
  if (stream.write(bytes)) return;
  socket.pause();
  stream.once('drain', () => socket.resume());
}

/** Runs until the command ends; resolves with its exit code. */
export function runExec(client: Client, path: string, streams: ExecStreams): Promise<number> {
  const { server } = client.peer();
  const socket = client.openSocket({ path, protocol: PROTOCOL });
  return new Promise<number>((resolve, reject) => {
    let stopSizes = (): void => undefined;
    const finished = new AbortController();
    void repeatUntilAborted(client.clock, PING_INTERVAL_MS, finished.signal, () => {
      if (socket.readyState === WebSocket.OPEN) socket.ping();
    });
    const finish = (): void => {
      finished.abort();
      stopSizes();
    };
    let outcome: (() => void) | undefined;
    streams.interrupted.addEventListener('abort', () => socket.close(), { once: true });
    socket.on('open', () => {
      if (streams.input !== undefined) pumpInput(socket, streams.input);
      const onResize = (Width: number, Height: number): void =>
        socket.send(frame(CHANNEL.resize, JSON.stringify({ Width, Height })));
      stopSizes = streams.onSize?.(onResize) ?? stopSizes;
    });
    socket.on('message', (message: Buffer) => {
      const bytes = message.subarray(1);
      if (message[0] === CHANNEL.stdout) passOn(socket, streams.out, bytes);
      else if (message[0] === CHANNEL.stderr) passOn(socket, streams.err, bytes);
      else if (message[0] === CHANNEL.error) {
        try {
          const code = exitCodeOf(bytes.toString('utf8'));
          outcome = () => resolve(code);
        } catch (error) {
          outcome = () => reject(error);
        }
        socket.close();
      }
    });
    socket.on('unexpected-response', (_request, response) => {
      finish();
      void refusalOf(response, response.statusCode ?? 0).then(reject, reject);
    });
    socket.on('error', (error) => {
      finish();
      reject(unreachablePeer(`Cannot exec through ${server}: ${error.message}.`, error));
    });
    socket.on('close', () => {
      finish();
      const lost = (): void => reject(unreachablePeer(`The connection to ${server} was lost.`));
      (outcome ?? lost)();
    });
  });
}
