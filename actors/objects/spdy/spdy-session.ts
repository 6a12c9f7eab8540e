// One side of a SPDY/3.1 session, without a socket: bytes in, events and bytes to send out. Only clients open streams.
//
//   stream:  (SYN_STREAM) --> open --FIN of the other--> receives no more --our FIN--> gone
//                               \--our FIN--> sends no more --FIN of the other--------/
//                                \--RST_STREAM of either side------------------------/

import { asSkeinError } from '../../../runtime/index.ts';
import {
  createSpdyDecoder,
  DATA_BYTES,
  encodeData,
  encodeGoAway,
  encodePing,
  encodeReset,
  encodeSynReply,
  encodeSynStream,
  GO_AWAY,
  RESET,
  type SpdyFrame,
} from './spdy-frames.ts';
import { createHeaderReader, createHeaderWriter, type SpdyHeaders } from './spdy-headers.ts';

/** The most open streams; a port-forward needs two for each connection. */
export const STREAMS_LIMIT = 1_024;

export type SpdySide = 'server' | 'client';

/** Clients use odd ids for pings, servers even ones. */
const PINGS = { client: 1, server: 2 } as const;

export type SpdyEvent =
  | { readonly type: 'opened'; readonly streamId: number; readonly headers: SpdyHeaders }
  | { readonly type: 'data'; readonly streamId: number; readonly bytes: Buffer }
  /** The other side sends nothing more on this stream. */
  | { readonly type: 'ended'; readonly streamId: number }
  | { readonly type: 'reset'; readonly streamId: number }
  | { readonly type: 'send'; readonly bytes: Buffer }
  /** The other side does not speak SPDY: send `bytes` as the last data, and read no more. */
  | { readonly type: 'broken'; readonly bytes: Buffer; readonly why: string };

export interface SpdySession {
  readonly receive: (chunk: Buffer) => Generator<SpdyEvent>;
  /** Opens a stream as a client; `bytes` is the frame that announces it. */
  readonly open: (headers: SpdyHeaders) => { readonly streamId: number; readonly bytes: Buffer };
  /** Yields the data frames for these bytes; yields nothing if the stream no longer exists. */
  readonly data: (streamId: number, bytes: Buffer) => Generator<Buffer>;
  /** Ends our direction of the stream; undefined when it had ended already. */
  readonly end: (streamId: number) => Buffer | undefined;
  /** Ends both directions of the stream; undefined when they had ended already. */
  readonly reset: (streamId: number, status?: number) => Buffer | undefined;
  /** Returns a ping frame. The reply is not awaited. */
  readonly ping: () => Buffer;
  /** Announces that no new streams are accepted. */
  readonly goAway: () => Buffer;
}

interface StreamState {
  receives: boolean;
  sends: boolean;
}

export function createSpdySession(side: SpdySide): SpdySession {
  const decoder = createSpdyDecoder();
  const readHeaders = createHeaderReader();
  const writeHeaders = createHeaderWriter();
  const streams = new Map<number, StreamState>();
  let lastStreamId = 0;
  let isBroken = false;

  const forgetWhenDone = (streamId: number, stream: StreamState): void => {
    if (!stream.receives && !stream.sends) streams.delete(streamId);
  };

  function* accept({
    streamId,
    isFinal,
    block,
  }: SpdyFrame & { block: Buffer; streamId: number; isFinal: boolean }): Generator<SpdyEvent> {
    // Decoded even if the stream is refused, since the compression state depends on every block.
    const headers = readHeaders(block);
    if (side === 'client' || streamId % 2 !== 1 || streamId <= lastStreamId) {
      throw new Error(`SPDY: stream ${streamId} cannot follow stream ${lastStreamId}`);
    }
    lastStreamId = streamId;
    if (streams.size >= STREAMS_LIMIT) {
      yield { type: 'send', bytes: encodeReset(streamId, RESET.refusedStream) };
      return;
    }
    streams.set(streamId, { receives: !isFinal, sends: true });
    yield { type: 'send', bytes: encodeSynReply(streamId, writeHeaders(new Map())) };
    yield { type: 'opened', streamId, headers };
    if (isFinal) yield { type: 'ended', streamId };
  }

  function* takeData(frame: SpdyFrame & { type: 'data' }): Generator<SpdyEvent> {
    const { streamId, bytes, isFinal } = frame;
    const stream = streams.get(streamId);
    if (stream?.receives !== true) {
      // The frame was sent before the other side knew of our reset.
      if (stream === undefined && streamId <= lastStreamId) return;
      throw new Error(`SPDY: data on stream ${streamId}, which is not open`);
    }
    if (bytes.length > 0) yield { type: 'data', streamId, bytes };
    if (!isFinal || streams.get(streamId) !== stream) return;
    stream.receives = false;
    forgetWhenDone(streamId, stream);
    yield { type: 'ended', streamId };
  }

  function* take(frame: SpdyFrame): Generator<SpdyEvent> {
    switch (frame.type) {
      case 'syn-stream':
        yield* accept(frame);
        return;
      case 'data':
        yield* takeData(frame);
        return;
      case 'rst-stream':
        if (streams.delete(frame.streamId)) yield { type: 'reset', streamId: frame.streamId };
        return;
      case 'ping':
        // A ping whose id has this side's parity is a reply to this side's own ping.
        if (frame.id % 2 !== PINGS[side] % 2) yield { type: 'send', bytes: encodePing(frame.id) };
        return;
      case 'syn-reply':
      case 'headers':
        // The headers are not needed, but the compression state depends on every block.
        readHeaders(frame.block);
        return;
      case 'go-away':
      case 'ignored':
        return;
    }
  }

  return {
    *receive(chunk) {
      if (isBroken) return;
      try {
        for (const frame of decoder.push(chunk)) yield* take(frame);
      } catch (error) {
        isBroken = true;
        const bytes = encodeGoAway(lastStreamId, GO_AWAY.protocolError);
        yield { type: 'broken', bytes, why: asSkeinError(error).message };
      }
    },
    open: (headers) => {
      lastStreamId += lastStreamId === 0 ? 1 : 2;
      streams.set(lastStreamId, { receives: true, sends: true });
      const bytes = encodeSynStream(lastStreamId, writeHeaders(headers), false);
      return { streamId: lastStreamId, bytes };
    },
    *data(streamId, bytes) {
      if (streams.get(streamId)?.sends !== true) return;
      for (let at = 0; at < bytes.length; at += DATA_BYTES) {
        yield encodeData(streamId, bytes.subarray(at, at + DATA_BYTES), false);
      }
    },
    end: (streamId) => {
      const stream = streams.get(streamId);
      if (stream?.sends !== true) return undefined;
      stream.sends = false;
      forgetWhenDone(streamId, stream);
      return encodeData(streamId, new Uint8Array(), true);
    },
    reset: (streamId, status = RESET.cancel) =>
      streams.delete(streamId) ? encodeReset(streamId, status) : undefined,
    ping: () => encodePing(PINGS[side]),
    goAway: () => encodeGoAway(lastStreamId, GO_AWAY.ok),
  };
}
