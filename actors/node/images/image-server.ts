// The port for the local registry server from which this machine's container engine pulls images.

import type { DoorRequest } from './registry-request.ts';

export interface DoorAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly bytes?: AsyncIterable<Uint8Array> | undefined;
}

export interface ImageDoor {
  /** Such as `127.0.0.1:7478`. */
  readonly address: string;
  readonly close: () => void;
}

/**
 * Only this machine can reach the server. If a body fails midway the connection is aborted, so that it is not taken as
 * complete.
 */
export type OpenImageDoor = (
  answer: (request: DoorRequest) => Promise<DoorAnswer>,
) => Promise<ImageDoor>;
