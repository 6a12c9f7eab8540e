// Connects a command's streams to a WebSocket, both ways, at the pace of the slower side.

import type { WebSocket } from 'ws';
import type { Clock } from '../../../runtime/index.ts';
import type { ExecSession } from '../../objects/containers/pod-streams.ts';
import { CHANNEL, frame, packed, parseFrame, type ChannelProtocol } from './channel-protocol.ts';
import { bytesOf, CLOSE, discard, sendOutput } from './channel-socket.ts';
import { mayBeHasty, untilSettled } from './early-reader.ts';
import { exitMessage, type ExecStreams } from './pod-exec.ts';

/** When this many bytes of standard input wait for the command, the socket is not read. */
const STDIN_HIGH_WATER_BYTES = 1024 * 1024;

export interface WebSocketCommand {
  readonly session: ExecSession;
  readonly streams: ExecStreams;
  readonly protocol: ChannelProtocol;
  readonly userAgent: string | undefined;
  readonly clock: Clock;
}

function takeInput(socket: WebSocket, session: ExecSession, protocol: ChannelProtocol): void {
  const { stdin } = session;
  // The command may exit before its input ends; `exited` reports the exit.
  stdin.on('error', () => undefined);
  for (const event of ['drain', 'finish', 'close']) stdin.on(event, () => socket.resume());
  let waiting = 0;
  socket.on('message', (data) => {
    const read = parseFrame(bytesOf(data), protocol);
    if (!read.ok) {
      socket.close(CLOSE.protocolError, read.error.message);
      return;
    }
    switch (read.value.type) {
      case 'stdin': {
        const { length } = read.value.bytes;
        if (length === 0 || !stdin.writable) break;
        waiting += length;
        const accepted = stdin.write(read.value.bytes, () => (waiting -= length));
        if (!accepted && waiting >= STDIN_HIGH_WATER_BYTES) socket.pause();
        break;
      }
      case 'stdin-end':
        stdin.end();
        break;
      case 'resize':
        session.resize(read.value.columns, read.value.rows);
        break;
    }
  });
}

/** Runs until the command ends, or kills it when the client disconnects. */
export async function bridgeCommand(socket: WebSocket, command: WebSocketCommand): Promise<void> {
  const { session, streams, protocol, userAgent, clock } = command;
  let ended = false;
  socket.on('error', () => socket.terminate());
  socket.on('close', () => {
    if (!ended) session.kill();
  });
  takeInput(socket, session, protocol);
  if (!streams.stdin) session.stdin.end();
  if (mayBeHasty(protocol, userAgent)) await untilSettled(socket, clock);
  const { stdout, stderr } = session;
  const outputs = [
    streams.stdout ? sendOutput(socket, CHANNEL.stdout, stdout, protocol) : discard(stdout),
    streams.stderr ? sendOutput(socket, CHANNEL.stderr, stderr, protocol) : discard(stderr),
  ];
  const exited = await session.exited;
  if (exited.ok) await Promise.all(outputs);
  ended = true;
  const exitText = exitMessage(exited, protocol);
  if (exitText === '') socket.close(CLOSE.normal);
  else {
    const message = packed(frame(CHANNEL.error, exitText), protocol);
    socket.send(message, () => socket.close(CLOSE.normal));
  }
}
