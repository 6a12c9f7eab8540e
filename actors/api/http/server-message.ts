// The types of an HTTP request and its response, over HTTP/1.1 or HTTP/2.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';

export interface ServerMessage {
  readonly request: IncomingMessage | Http2ServerRequest;
  /** The response of either HTTP version; only the members that both versions have are used. */
  readonly response: ServerResponse;
}

/** Returns one type for both versions: Node's HTTP/2 responses work like those of HTTP/1.1, but have another type. */
export const serverMessage = (
  request: IncomingMessage | Http2ServerRequest,
  response: ServerResponse | Http2ServerResponse,
): ServerMessage => ({ request, response: response as ServerResponse });

export const isHttp2 = ({ request }: ServerMessage): boolean => request.httpVersionMajor === 2;
