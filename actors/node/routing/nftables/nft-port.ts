// The port for `nft`, the program that loads rules into the kernel.

import type { Result } from '../../../../runtime/index.ts';

export interface NftProgram {
  /** Applies nft commands as one transaction. Errors carry the program's output. */
  readonly write: (commands: string) => Promise<Result<void>>;
  /** Ends the nft process. The rules stay in the kernel. */
  readonly close: () => void;
}
