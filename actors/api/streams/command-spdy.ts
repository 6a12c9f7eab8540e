// Connects a command's streams to a SPDY session, as kubectl before 1.30 uses it.
//
//   client opens: error, then stdin, stdout, stderr, resize as asked --all there--> joined --command ends-->
//   outputs to their end, the Status on the error stream, every stream ended, the session closed

import type { Duplex, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { Clock } from '../../../runtime/index.ts';
import type { ExecSession } from '../../objects/containers/pod-streams.ts';
import { parseResize } from './channel-protocol.ts';
import { exitMessage, type ExecStreams } from './pod-exec.ts';
import { serveSpdy } from '../../objects/spdy/spdy-connection.ts';
import { LAST_READ_MS, type CommandProtocol } from './stream-transport.ts';

/** A client that has not opened its streams after this time is considered gone. */
const STREAMS_TIMEOUT_MS = 30_000;

/** The most bytes of one message on the resize stream, which is JSON without a length. */
const RESIZE_LIMIT_BYTES = 1_024;

export interface SpdyCommand {
  readonly session: ExecSession;
  readonly streams: ExecStreams;
  readonly protocol: CommandProtocol;
  readonly clock: Clock;
}

function expectedStreams({ streams, protocol }: SpdyCommand): ReadonlySet<string> {
  const { stdin, stdout, stderr, tty } = streams;
  const resizes = tty && (protocol === 'v4.channel.k8s.io' || protocol === 'v3.channel.k8s.io');
  const wanted = { error: true, stdin, stdout, stderr, resize: resizes };
  return new Set(Object.entries(wanted).flatMap(([name, isWanted]) => (isWanted ? [name] : [])));
}

/**
 * Runs until the command ends, or kills it when the client disconnects. Resolves with the reason when the session
 * broke.
 */
export async function bridgeCommandSpdy(
  socket: Duplex,
  command: SpdyCommand,
): Promise<string | undefined> {
  const { session, clock } = command;
  const expected = expectedStreams(command);
  const opened = new Map<string, Duplex>();
  const connection = serveSpdy(socket, clock, (headers, stream) => {
    const type = headers.get('streamtype') ?? '';
    if (!expected.has(type) || opened.has(type)) {
      stream.destroy();
      return;
    }
    opened.set(type, stream);
    if (opened.size < expected.size) return;
    late.cancel();
    const finish = (): void => connection.finish(LAST_READ_MS);
    join(opened, command).then(finish, finish);
  });
  const late = clock.setTimer(STREAMS_TIMEOUT_MS, () => connection.close());
  const why = await connection.closed;
  late.cancel();
  session.kill();
  return why;
}

/** Resolves once everything was written. */
async function join(opened: ReadonlyMap<string, Duplex>, command: SpdyCommand): Promise<void> {
  const { session } = command;
  const errorStream = opened.get('error')!;
  // kubectl takes an empty error stream for success, even if the connection broke. A Status that has begun is invalid
  // until it is complete.
  if (command.protocol === 'v4.channel.k8s.io') errorStream.write(' ');
  takeInput(opened.get('stdin'), session);
  takeSizes(opened.get('resize'), session);
  const outputs = [
    sendOutput(session.stdout, opened.get('stdout')),
    sendOutput(session.stderr, opened.get('stderr')),
  ];
  const exited = await session.exited;
  if (exited.ok) await Promise.all(outputs);
  errorStream.resume();
  errorStream.write(exitMessage(exited, command.protocol));
  for (const stream of opened.values()) stream.end();
  await Promise.all([...opened.values()].map((stream) => written(stream)));
}

/** Resolves when all data was sent, or the client is gone. */
const written = (stream: Duplex): Promise<void> =>
  finished(stream, { readable: false }).catch(() => undefined);

function takeInput(input: Duplex | undefined, { stdin }: ExecSession): void {
  // The command may exit before its input ends; `exited` reports the exit.
  stdin.on('error', () => undefined);
  if (input === undefined) {
    stdin.end();
    return;
  }
  input.pipe(stdin);
  input.once('close', () => stdin.end());
  // Input that nobody reads any more must not block the rest of the session.
  stdin.once('close', () => input.unpipe(stdin).resume());
}

function takeSizes(sizes: Duplex | undefined, session: ExecSession): void {
  let held = '';
  sizes?.on('data', (chunk: Buffer) => {
    held += chunk.toString('latin1');
    for (let end = held.indexOf('}'); end >= 0; end = held.indexOf('}')) {
      const size = parseResize(Buffer.from(held.slice(0, end + 1)));
      held = held.slice(end + 1);
      if (!size.ok) sizes.destroy();
      else if (size.value.type === 'resize') session.resize(size.value.columns, size.value.rows);
    }
    if (held.length > RESIZE_LIMIT_BYTES) sizes.destroy();
  });
}

async function sendOutput(output: Readable, stream: Duplex | undefined): Promise<void> {
  output.on('error', () => undefined);
  if (stream === undefined || stream.destroyed) {
    output.resume();
    return;
  }
  // The client should send nothing on this stream. Any data is discarded, so that it cannot block the session.
  stream.resume();
  output.pipe(stream, { end: false });
  stream.once('close', () => output.unpipe(stream).resume());
  await finished(output).catch(() => undefined);
}
