// Connects a peer to the streams of an attached container, as lines of base64.

import type { Socket } from 'node:net';
import type { Attachment, AttachedOutput } from './attachments.ts';
import { ATTACHED_BYTES, type AttachedInput, type KeeperReply } from './keeper-protocol.ts';

/** A client that is further behind is disconnected, because its container must not wait for it. */
const BACKLOG_BYTES = 4 * 1024 * 1024;

const LARGEST_SIZE = 65_535;

const send = (socket: Socket, reply: KeeperReply): void => {
  if (socket.writable) socket.write(`${JSON.stringify(reply)}\n`);
};

/** Sends the container's output to the peer. */
export const outputTo = (socket: Socket): AttachedOutput => ({
  output: (stream, bytes) => {
    for (let at = 0; at < bytes.length; at += ATTACHED_BYTES) {
      const data = bytes.subarray(at, at + ATTACHED_BYTES).toString('base64');
      send(socket, { type: 'output', stream, data });
    }
    if (socket.writableLength > BACKLOG_BYTES) socket.destroy();
  },
  end: () => {
    send(socket, { type: 'output-end' });
    socket.end();
  },
});

/** Handles one line from the peer; throws when it is malformed. */
export function takeInput(socket: Socket, attachment: Attachment, line: string): void {
  const input = JSON.parse(line) as AttachedInput;
  switch (input.type) {
    case 'input':
      if (attachment.input(Buffer.from(input.data, 'base64'))) return;
      socket.pause();
      attachment.drained(() => socket.resume());
      return;
    case 'input-end':
      attachment.inputEnd();
      return;
    case 'resize':
      if (
        [input.columns, input.rows].every((n) => Number.isInteger(n) && n >= 0 && n <= LARGEST_SIZE)
      ) {
        attachment.resize(input.columns, input.rows);
      }
      return;
    default:
      throw new Error('an attached connection accepts only input, input-end and resize');
  }
}
