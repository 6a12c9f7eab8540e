// The port for the blobs of loaded images, which stay on this machine until their images are removed.

import type { Result } from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';

export interface BlobUploads {
  /** Undefined unless the blob is complete. */
  readonly size: (digest: string) => Promise<number | undefined>;
  /** The bytes received so far of an incomplete blob. */
  readonly begun: (digest: string) => Promise<number>;
  /** Errors: not-found. */
  readonly open: (digest: string, offset: number) => Promise<Result<OpenBlob>>;
  /**
   * Appends a chunk, and returns the size so far. Errors: conflict, if the chunk does not begin where the last one
   * ended.
   */
  readonly add: (digest: string, offset: number, bytes: Uint8Array) => Promise<Result<number>>;
  /** Marks the blob as complete. Errors: corrupt, if its hash does not match; it must then be sent again. */
  readonly finish: (digest: string) => Promise<Result<void>>;
}

export interface LoadedBlobs extends BlobUploads {
  /**
   * Only the blobs that were sent through this namespace within the last day. Once complete, they are among this peer's
   * blobs too. Errors of `add`: also too-large, when the disk is nearly full.
   */
  readonly sentBy: (namespace: string) => BlobUploads;
  /**
   * Removes the blobs that have not been among the given digests, or received, for a day. An image may still be
   * uploading, or its record may be missing only for a while.
   */
  readonly removeOthers: (digests: ReadonlySet<string>) => Promise<void>;
}
