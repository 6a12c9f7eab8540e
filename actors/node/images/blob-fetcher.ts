// Copies a blob of a loaded image to this peer's disk from a source that has it.

import {
  asSkeinError,
  createSingleFlight,
  failed,
  ok,
  SkeinError,
  type Result,
} from '../../../runtime/index.ts';
import type { OpenBlob } from '../../objects/images/engine-content.ts';
import type { LoadedImage } from '../../objects/images/loaded-images.ts';
import { receiveChunk } from './image-loading.ts';
import type { LoadedBlobs } from './loaded-blobs.ts';

const WRITE_BYTES = 1 << 20;

type SizedBlob = LoadedImage['blobs'][number];
type OpenSource = (digest: string, offset: number) => Promise<Result<OpenBlob>>;

/** Succeeds once the blob is complete on this peer. Errors: those of the last source, unavailable, corrupt. */
export type FetchBlob = (blob: SizedBlob) => Promise<Result<void>>;

/** The sources are tried in order. Callers share one transfer per blob, since two would append to the same file. */
export function createBlobFetcher(blobs: LoadedBlobs, sources: readonly OpenSource[]): FetchBlob {
  const fetching = createSingleFlight<Result<void>>();
  return (blob) =>
    fetching(blob.digest, async () => {
      let fetched: Result<void> = ok(undefined);
      for (const open of sources) {
        fetched = await fetchFrom(blobs, open, blob).catch((error: unknown) =>
          failed(asSkeinError(error)),
        );
        if (fetched.ok) break;
      }
      return fetched;
    });
}

async function fetchFrom(
  blobs: LoadedBlobs,
  open: OpenSource,
  { digest, sizeBytes }: SizedBlob,
): Promise<Result<void>> {
  let here = await receiveChunk(blobs, { digest, sizeBytes, offset: 0, bytes: new Uint8Array() });
  if (!here.ok) return here;
  if (here.value >= sizeBytes) return ok(undefined);
  const opened = await open(digest, here.value);
  if (!opened.ok) return opened;
  for await (const bytes of joinChunks(opened.value.bytes)) {
    here = await receiveChunk(blobs, { digest, sizeBytes, offset: here.value, bytes });
    if (!here.ok) return here;
  }
  if (here.value >= sizeBytes) return ok(undefined);
  return failed(new SkeinError('unavailable', `the transfer of ${digest} was interrupted`));
}

/**
 * A write takes several calls to the disk, so the small chunks of the network are joined. If the source fails, the
 * bytes that have arrived are yielded first, and the next source continues after them.
 */
async function* joinChunks(chunks: OpenBlob['bytes']): AsyncGenerator<Uint8Array> {
  const waiting: Uint8Array[] = [];
  let waitingBytes = 0;
  try {
    for await (const chunk of chunks) {
      waiting.push(chunk);
      waitingBytes += chunk.length;
      if (waitingBytes < WRITE_BYTES) continue;
      waitingBytes = 0;
      yield Buffer.concat(waiting.splice(0));
    }
  } finally {
    if (waiting.length > 0) yield Buffer.concat(waiting);
  }
}

/** Fetches the missing blobs of an image one by one, and stops at the first failure. */
export async function fetchImage(fetch: FetchBlob, image: LoadedImage): Promise<Result<void>> {
  for (const blob of image.blobs) {
    const fetched = await fetch(blob);
    if (!fetched.ok) return fetched;
  }
  return ok(undefined);
}
