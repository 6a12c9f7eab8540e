// The port through which the container engine of this machine asks for images.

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

/** Only this machine reaches it. A body that breaks off ends the connection, so that nobody takes it for the whole. */
export type OpenImageDoor = (
  answer: (request: DoorRequest) => Promise<DoorAnswer>,
) => Promise<ImageDoor>;
