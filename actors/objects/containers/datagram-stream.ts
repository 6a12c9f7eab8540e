// Frames UDP datagrams as a byte stream, so that they can be carried wherever streams can. Pure.

import { Duplex } from 'node:stream';

const LENGTH_BYTES = 2;
/** The maximum number of unread bytes. Further datagrams are dropped, as in any network. */
const BUFFER_LIMIT_BYTES = 256 * 1024;

export interface DatagramStream {
  readonly stream: Duplex;
  /** Delivers a datagram to the reader of the stream. */
  readonly take: (datagram: Buffer) => void;
}

/**
 * Each datagram is preceded by its length, in two bytes. `send` is called with each datagram that is written to the
 * stream. The writer waits for `sent`, because a socket queues without limit what its network cannot take yet.
 */
export function createDatagramStream(
  send: (datagram: Buffer, sent: () => void) => void,
  closed: () => void,
): DatagramStream {
  let rest: Buffer = Buffer.alloc(0);
  const stream = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      const datagrams: Buffer[] = [];
      while (rest.length >= LENGTH_BYTES) {
        const end = LENGTH_BYTES + rest.readUInt16BE(0);
        if (rest.length < end) break;
        datagrams.push(rest.subarray(LENGTH_BYTES, end));
        rest = rest.subarray(end);
      }
      let unsent = datagrams.length;
      if (unsent === 0) return done();
      const sent = (): void => {
        unsent -= 1;
        if (unsent === 0) done();
      };
      for (const datagram of datagrams) send(datagram, sent);
    },
    destroy: (error, done) => {
      closed();
      done(error);
    },
  });
  // The stream may fail before its user listens for errors; the user still sees it close.
  stream.on('error', () => undefined);
  return {
    stream,
    take: (datagram) => {
      if (stream.destroyed || stream.readableLength > BUFFER_LIMIT_BYTES) return;
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt16BE(datagram.length);
      stream.push(Buffer.concat([length, datagram]));
    },
  };
}
