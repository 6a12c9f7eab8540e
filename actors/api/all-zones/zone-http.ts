// The port for HTTP over a byte stream whose user is already known, such as a stream of a federation link.

import type { Duplex, Readable } from 'node:stream';
import type { ApiHandler } from '../api-server.ts';
import type { ApiRequest } from '../request/api-request.ts';

/** Who sends the requests of a stream. */
export type StreamCaller = Pick<
  ApiRequest,
  'certificateUser' | 'certificate' | 'certificateExpiredAt' | 'from'
> & {
  /** The requests were sent to a light peer of this zone, and may go on to other zones. */
  readonly isFromLightPeer?: true;
  /** The credentials and the impersonation of a user of this zone. Such headers in the stream are ignored. */
  readonly headers?: ApiRequest['headers'];
};

export interface ZoneRequest {
  readonly method?: string;
  /** The path with its query. */
  readonly target: string;
  readonly headers?: ApiRequest['headers'];
  readonly body?: Uint8Array;
}

export interface ZoneResponse {
  readonly status: number;
  /** The values of the Warning headers. */
  readonly warnings: readonly string[];
  /** Destroying the body closes the stream. */
  readonly body: Readable;
}

export interface ZoneHttp {
  /** Serves this peer's API on the stream. */
  readonly serve: (stream: Duplex, caller: StreamCaller) => void;
  /** Sends one request. Rejects if the stream ends before the response begins. */
  readonly send: (stream: Duplex, request: ZoneRequest) => Promise<ZoneResponse>;
}

export type CreateZoneHttp = (gateway: ApiHandler) => ZoneHttp;

/** Whether the header says who the user is. */
export const isIdentityHeader = (name: string): boolean =>
  name === 'authorization' || name.startsWith('impersonate-');
