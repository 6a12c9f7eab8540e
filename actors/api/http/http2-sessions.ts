// Limits HTTP/2 connections, and closes them gracefully.

import type { ServerResponse } from 'node:http';
import {
  constants,
  type Http2SecureServer,
  type Http2ServerResponse,
  type SecureServerOptions,
  type ServerHttp2Session,
} from 'node:http2';
import type { Socket } from 'node:net';

/** The most concurrent requests on one connection; a client that needs more opens another connection. */
const STREAMS_LIMIT = 250;

/**
 * In addition, Node closes connections that open and reset more than 33 streams a second after a burst of 1,000 (the
 * rapid reset attack), and those that send floods of settings, pings or empty frames.
 */
export const HTTP2_LIMITS = {
  settings: { maxConcurrentStreams: STREAMS_LIMIT, maxHeaderListSize: 32 * 1024 },
  maxHeaderListPairs: 104,
  /** The memory for one connection, in MB: frames, headers and unsent data. */
  maxSessionMemory: 32,
  maxSessionInvalidFrames: 100,
  maxSessionRejectedStreams: 100,
} as const satisfies SecureServerOptions;

export interface Connections {
  /** Tells clients to open no more streams (GOAWAY); open ones continue. */
  readonly close: () => void;
  /** Closes all connections of both HTTP versions at once. */
  readonly terminate: () => void;
}

/** Tracks the open connections of a server. */
export function trackSessions(server: Http2SecureServer): Connections {
  const sessions = new Set<ServerHttp2Session>();
  const sockets = new Set<Socket>();
  server.on('secureConnection', (socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  server.on('session', (session) => {
    sessions.add(session);
    session.once('close', () => sessions.delete(session));
    // An error of the client, or its disconnect; the session's streams are notified separately.
    session.on('error', () => session.destroy());
  });
  return {
    close: () => {
      for (const session of sessions) session.close();
    },
    terminate: () => {
      for (const session of sessions) session.destroy();
      for (const socket of sockets) socket.destroy();
    },
  };
}

/**
 * Resets a stream if the client reads none of the pending data for `stalledMs`, or has the response but never ends its
 * request.
 */
export function limitStream(response: ServerResponse, stalledMs: number): void {
  const { stream } = response as ServerResponse & Pick<Http2ServerResponse, 'stream'>;
  stream.setTimeout(stalledMs, () => {
    if (stream.writableLength > 0 || stream.writableFinished)
      stream.close(constants.NGHTTP2_CANCEL);
  });
}
