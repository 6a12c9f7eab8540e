// The port to a container engine's content store: the blobs of its images, each named by its digest.

import type { Result } from '../../../runtime/index.ts';

/** A blob's bytes from some offset on. The transfer ends when the reader stops. */
export interface OpenBlob {
  /** The size of the whole blob. */
  readonly sizeBytes: number;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** Yields a single chunk, for sources that have all bytes at once. */
export async function* singleChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

export interface Download {
  readonly ref: string;
  /** How many bytes have arrived. */
  readonly offset: number;
  readonly total: number;
}

/** Every method fails with `unsupported` if the engine does not expose its content, as with CRI-O. */
export interface EngineContent {
  /** Errors: not-found. */
  readonly open: (digest: string, offset: number) => Promise<Result<OpenBlob>>;
  /** Stores a blob that a stored manifest names. Opens nothing if the engine is configured to discard the blob. */
  readonly add: (
    digest: string,
    manifest: string,
    open: () => Promise<Result<OpenBlob>>,
  ) => Promise<Result<void>>;
  /** Renames the image that was pulled as `from`. Resolves once the engine finds it under the new names. */
  readonly rename: (from: string, names: readonly string[]) => Promise<Result<void>>;
  /** The blobs that the engine is downloading, for any image. Empty if it does not tell. */
  readonly downloads?: () => Promise<readonly Download[]>;
  /** Discards a partly downloaded blob. Otherwise the engine resumes the download, even if the data is corrupt. */
  readonly forget: (digest: string) => Promise<void>;
}

const DIGEST = /^sha256:[0-9a-f]{64}$/;

/** Whether the text is a digest in the one hash algorithm that all registries use. */
export const isDigest = (text: string): boolean => DIGEST.test(text);
