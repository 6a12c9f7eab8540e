// The port for the program that puts rules into the kernel.

import type { Result } from '../../../../runtime/index.ts';

export interface PacketProgram {
  /** Commands in nft's words, done together or not at all. Errors say what the program says. */
  readonly write: (commands: string) => Promise<Result<void>>;
  /** Ends the program. The rules stay. */
  readonly close: () => void;
}
