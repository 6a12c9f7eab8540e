// The transport port of the API client: sends a request to one peer, or opens a stream to it.

import type { IncomingMessage } from 'node:http';
import type { WebSocket } from 'ws';
import { withInt64Bounds } from '../../runtime/index.ts';
import type { PeerAccess } from './kubeconfig/kubeconfig-file.ts';

/**
 * A machine that does not respond in this time is unreachable. A peer that does not complete the handshake is skipped.
 */
export const CONNECT_TIMEOUT_MS = 3_000;
/** The timeout for responses; slower commands set their own timeout. */
export const RESPONSE_TIMEOUT_MS = 30_000;

export interface Request {
  readonly method?: string;
  /** The path with its query. */
  readonly path: string;
  readonly body?: unknown;
  /** A body that is sent as it is, instead of `body` as JSON. */
  readonly text?: string;
  readonly contentType?: string;
  readonly accept?: string;
  readonly timeoutMs?: number;
  /** Leaves other zones out, whatever the peer's access says. */
  readonly isOfOwnZone?: boolean;
  /** Covers all zones, whatever the peer's access says. */
  readonly isOfAllZones?: boolean;
  /** The server's warnings are not shown, because the user did not write the object. */
  readonly isQuiet?: boolean;
  /** Called with the status code of a successful response. */
  readonly onStatus?: (code: number) => void;
}

export interface SocketRequest {
  /** The path with its query. */
  readonly path: string;
  readonly protocol: string;
  /** For the handshake. Default: five seconds. */
  readonly timeoutMs?: number;
}

export interface SendOptions {
  /** Whether another peer can be tried when this peer is slow. */
  readonly hasNext: boolean;
  /** Ends the request, and the stream of its response. */
  readonly signal?: AbortSignal | undefined;
}

/** The connections of one client. */
export interface ApiTransport {
  /** Resolves when the headers of the response have arrived. Rejects with a ConnectionFailure. */
  readonly send: (
    peer: PeerAccess,
    request: Request,
    options: SendOptions,
  ) => Promise<IncomingMessage>;
  /** For exec, attach and port forwarding. The caller closes the socket. */
  readonly openSocket: (peer: PeerAccess, request: SocketRequest) => WebSocket;
  readonly close: () => void;
}

/** A failure before any HTTP answer. `mayBeDone` is false when the request surely did not arrive. */
export class ConnectionFailure extends Error {
  readonly mayBeDone: boolean;
  constructor(message: string, mayBeDone: boolean, cause?: unknown) {
    super(message, { cause });
    this.mayBeDone = mayBeDone;
  }
}

/** The headers of every request and WebSocket. */
export const headersOf = ({ token, currentToken, zones }: PeerAccess): Record<string, string> => ({
  ...(token !== undefined && { authorization: `Bearer ${currentToken?.() ?? token}` }),
  ...(zones !== undefined && { 'skein-zones': zones }),
});

export interface EncodedRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
}

export function encodeRequest(peer: PeerAccess, request: Request): EncodedRequest {
  const text =
    request.body === undefined ? request.text : withInt64Bounds(JSON.stringify(request.body));
  const body = text === undefined ? undefined : Buffer.from(text);
  const headers = {
    accept: request.accept ?? 'application/json',
    'user-agent': 'skein',
    ...headersOf(peer),
    ...(request.isOfOwnZone === true && { 'skein-zones': 'own' }),
    ...(request.isOfAllZones === true && { 'skein-zones': 'all' }),
    ...(body !== undefined && {
      'content-type': request.contentType ?? 'application/json',
      'content-length': String(body.length),
    }),
  };
  return { method: request.method ?? 'GET', headers, body };
}
