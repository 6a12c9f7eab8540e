// The port for the files that blobs are downloaded to.

export interface BlobFile {
  /** The bytes left by a previous run of this peer. */
  readonly firstBytes: number;
  /** Writes bytes at an offset. Writes are sequential, but may begin at any offset. */
  readonly write: (bytes: Uint8Array, at: number) => Promise<void>;
  /** Reads at least one byte, and at most `most`. */
  readonly read: (at: number, most: number) => Promise<Uint8Array>;
  readonly clear: () => Promise<void>;
  readonly close: () => Promise<void>;
  readonly remove: () => Promise<void>;
}

export interface BlobFiles {
  readonly open: (digest: string) => Promise<BlobFile>;
  /** The digests of the blob files that an earlier run of this peer left. */
  readonly left: () => Promise<readonly string[]>;
}
