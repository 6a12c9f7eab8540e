// The port for `nft`, the program that loads rules into the kernel.

import type { Result } from '../../../../runtime/index.ts';

export interface NftProgram {
  /** Applies nft commands as one transaction. Errors carry the program's output. */
  readonly write: (commands: string) => Promise<Result<void>>;
  /** Ends the program. The rules stay. */
  readonly close: () => void;
}
