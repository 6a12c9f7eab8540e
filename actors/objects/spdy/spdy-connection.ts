// A SPDY session on a byte stream: each SPDY stream becomes a Duplex, all at the pace of the slowest.
//
// Kubernetes' clients and container engines send no window updates and ignore those they get. So memory is bounded by
// the connection itself: while the reader of one stream is slow, nothing more is read of any stream.

import { Duplex } from 'node:stream';
import type { Clock } from '../../../runtime/index.ts';
import type { SpdyHeaders } from './spdy-headers.ts';
import { createSpdySession, type SpdyEvent, type SpdySide } from './spdy-session.ts';

/**
 * Reading stops when this many bytes are queued for sending, so that the remote end cannot cause unlimited replies to
 * be queued.
 */
const HIGH_WATER_BYTES = 1024 * 1024;

/** A ping detects an unnoticed disconnect: when it cannot be sent, the connection breaks. */
const PING_INTERVAL_MS = 30_000;

export interface SpdyConnection {
  /** Announces the end of the session to the remote end, and closes the connection once everything is sent. */
  readonly close: () => void;
  /**
   * Like `close`, but gives the other side this long to read the rest and close first. If its next ping hit a closed
   * socket, the kernel would drop the data still in transit.
   */
  readonly finish: (limitMs: number) => void;
  /** Resolves when the connection has ended; with a reason when the other side did not speak SPDY. */
  readonly closed: Promise<string | undefined>;
}

export interface SpdyClient extends SpdyConnection {
  readonly open: (headers: Readonly<Record<string, string>>) => Duplex;
}

type Opened = (headers: SpdyHeaders, stream: Duplex) => void;

/** `opened` is called with each new stream of the client. */
export const serveSpdy = (socket: Duplex, clock: Clock, opened: Opened): SpdyConnection =>
  join('server', socket, clock, opened);

export const connectSpdy = (socket: Duplex, clock: Clock): SpdyClient =>
  join('client', socket, clock, () => undefined);

function join(side: SpdySide, socket: Duplex, clock: Clock, opened: Opened): SpdyClient {
  const session = createSpdySession(side);
  const streams = new Map<number, Duplex>();
  /** Streams whose readers are slow. */
  const full = new Set<number>();
  let why: string | undefined;

  const send = (bytes: Buffer | undefined, done?: () => void): void => {
    if (bytes === undefined || !socket.writable) done?.();
    else socket.write(bytes, () => done?.());
  };
  const pace = (): void => {
    if (full.size > 0 || socket.writableLength > HIGH_WATER_BYTES) socket.pause();
    else socket.resume();
  };
  const streamOf = (streamId: number): Duplex => {
    const caughtUp = (): void => {
      if (full.delete(streamId)) pace();
    };
    const stream = new Duplex({
      read: caughtUp,
      write: (chunk: Buffer, _encoding, done) => {
        const frames = [...session.data(streamId, chunk)];
        const last = frames.pop();
        for (const frame of frames) send(frame);
        send(last, done);
      },
      final: (done) => send(session.end(streamId), done),
      destroy: (error, done) => {
        streams.delete(streamId);
        caughtUp();
        const reset = session.reset(streamId);
        // A server may close after its last data. If a frame is then sent to it, the system may discard data that is
        // not read yet.
        if (side === 'server' || !stream.readableEnded) send(reset);
        done(error);
      },
    });
    // Node.js calls `read` no more after the stream has ended, so the stream must stop counting as slow now.
    stream.once('end', caughtUp);
    // Ignore errors that occur after the stream's consumer has gone: the end of the stream is signal enough.
    stream.on('error', () => undefined);
    streams.set(streamId, stream);
    return stream;
  };

  const take = (event: SpdyEvent): void => {
    switch (event.type) {
      case 'opened': {
        opened(event.headers, streamOf(event.streamId));
        return;
      }
      case 'data':
        if (streams.get(event.streamId)?.push(event.bytes) === false) full.add(event.streamId);
        return;
      case 'ended':
        streams.get(event.streamId)?.push(null);
        return;
      case 'reset': {
        const stream = streams.get(event.streamId);
        if (side === 'server') stream?.destroy();
        // CRI-O ends streams with a reset. As in Kubernetes' clients, the received data can still be read.
        else stream?.end().push(null);
        if (side === 'client') streams.delete(event.streamId);
        return;
      }
      case 'send':
        send(event.bytes);
        return;
      case 'broken':
        why = event.why;
        socket.end(event.bytes, () => socket.destroy());
        return;
    }
  };

  socket.on('data', (chunk: Buffer) => {
    for (const event of session.receive(chunk)) take(event);
    pace();
  });
  socket.on('drain', pace);
  let fault: Error | undefined;
  let isClosing = false;
  socket.on('error', (error) => {
    // Once everything was sent, it is no error if the other side disconnects first.
    if (!isClosing) fault = error;
    socket.destroy();
  });
  // The other side sends no more frames, so it is gone.
  socket.on('end', () => socket.destroy());
  const ping = (): void => {
    // A client does not ping while its reader is behind: if the server has closed, the ping would cause a reset that
    // discards the unread data.
    if (side === 'server' || full.size === 0) send(session.ping());
    timer = clock.setTimer(PING_INTERVAL_MS, ping);
  };
  let timer = clock.setTimer(PING_INTERVAL_MS, ping);
  const closed = new Promise<string | undefined>((resolve) => {
    socket.once('close', () => {
      timer.cancel();
      for (const stream of streams.values()) {
        if (side === 'server' || fault !== undefined) stream.destroy(fault);
        // Data from before the end can still be read.
        else stream.end().push(null);
      }
      resolve(why);
    });
  });
  // An upgraded socket is paused until this call.
  pace();
  return {
    closed,
    open: (headers) => {
      const { streamId, bytes } = session.open(new Map(Object.entries(headers)));
      send(bytes);
      return streamOf(streamId);
    },
    close: () => {
      isClosing = true;
      // Engines may wait for the end of streams that a client has left, so they are reset, as Kubernetes' clients do.
      if (side === 'client') for (const id of streams.keys()) send(session.reset(id));
      if (socket.writable) socket.end(session.goAway(), () => socket.destroy());
    },
    finish: (limitMs) => {
      if (!socket.writable) return;
      isClosing = true;
      timer.cancel();
      timer = clock.setTimer(limitMs, () => socket.destroy());
      socket.end(session.goAway());
    },
  };
}
