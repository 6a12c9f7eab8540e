// The port to blobs of loaded images, which stay on this machine until their images are taken away.

import type { Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';

export interface KeptBlobs {
  /** Undefined unless it is here as a whole. */
  readonly size: (digest: string) => Promise<number | undefined>;
  /** How much has come, of one that is not whole. */
  readonly begun: (digest: string) => Promise<number>;
  /** Errors: not-found. */
  readonly open: (digest: string, offset: number) => Promise<Result<OpenBlob>>;
  /**
   * Adds a piece to what came before, and returns how much there is. Errors: conflict, if the piece does not begin
   * where the last one ended.
   */
  readonly add: (digest: string, offset: number, bytes: Uint8Array) => Promise<Result<number>>;
  /** From now on it is whole. Errors: corrupt, if its hash is another. Then it has to come again. */
  readonly finish: (digest: string) => Promise<Result<void>>;
  /** Removes all but these, and what came within the last day: its image may still be on its way. */
  readonly removeOthers: (digests: ReadonlySet<string>) => Promise<void>;
}
