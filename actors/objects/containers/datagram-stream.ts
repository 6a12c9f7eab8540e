// A conversation in datagrams as a stream of bytes, so that it goes wherever streams go. Pure.

import { Duplex } from 'node:stream';

const LENGTH_BYTES = 2;
/** What waits for its reader; more is lost, as in any network. */
const WAITING_LIMIT_BYTES = 256 * 1024;

export interface DatagramStream {
  readonly stream: Duplex;
  /** A datagram for the reader of the stream. */
  readonly take: (datagram: Buffer) => void;
}

/** Each datagram is preceded by its length, in two bytes. `send` gets those that are written to the stream. */
export function createDatagramStream(
  send: (datagram: Buffer) => void,
  closed: () => void,
): DatagramStream {
  let rest: Buffer = Buffer.alloc(0);
  const stream = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      while (rest.length >= LENGTH_BYTES) {
        const end = LENGTH_BYTES + rest.readUInt16BE(0);
        if (rest.length < end) break;
        send(rest.subarray(LENGTH_BYTES, end));
        rest = rest.subarray(end);
      }
      done();
    },
    destroy: (error, done) => {
      closed();
      done(error);
    },
  });
  // It may break before its user listens for errors, and its end is told anyway.
  stream.on('error', () => undefined);
  return {
    stream,
    take: (datagram) => {
      if (stream.destroyed || stream.readableLength > WAITING_LIMIT_BYTES) return;
      const length = Buffer.alloc(LENGTH_BYTES);
      length.writeUInt16BE(datagram.length);
      stream.push(Buffer.concat([length, datagram]));
    },
  };
}
