// The port for the local registry server from which this machine's container engine pulls images.

import type { ImageServerRequest } from './registry-request.ts';

export interface ImageServerResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly bytes?: AsyncIterable<Uint8Array> | undefined;
}

export interface ImageServer {
  /** Such as `127.0.0.1:7478`. */
  readonly address: string;
  readonly close: () => void;
}

/**
 * Only this machine can reach the server. If a body fails midway the connection is aborted, so that it is not taken as
 * complete.
 */
export type OpenImageServer = (
  handle: (request: ImageServerRequest) => Promise<ImageServerResponse>,
) => Promise<ImageServer>;
