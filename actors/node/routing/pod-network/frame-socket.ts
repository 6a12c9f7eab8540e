// The port to the kernel for frames between pods of different machines.

import type { Result } from '../../../../runtime/index.ts';

export interface FrameSocket {
  /** Passes a frame to the kernel, as if it had arrived from the remote machine. */
  readonly deliver: (frame: Uint8Array) => void;
  readonly close: () => void;
}

/** `taken` gets each frame that the kernel has for another machine. The frames begin with VXLAN's header. */
export type OpenFrameSocket = (taken: (frame: Buffer) => void) => Promise<Result<FrameSocket>>;
