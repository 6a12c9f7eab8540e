// Transfers the blobs of loaded images between the zones of a spread namespace, over the `image` service.
//
//   digest, offset -->  <-- the blob's size, then its bytes in chunks

import { z } from 'zod';
import { openMessageStream, type FederationLinks } from '../../../mesh/index.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Clock, Result } from '../../../runtime/index.ts';
import { isDigest, type OpenBlob } from '../../objects/images/engine-content.ts';

/** A transfer is given up when nothing arrives for this long. It resumes later. */
const IDLE_TIMEOUT_MS = 30_000;
const CHUNK_LIMIT_BYTES = 256 * 1024;

const blobHeader = z.object({ digest: z.string().refine(isDigest), offset: z.int().nonnegative() });
const blobMessage = z.union([
  z.int().nonnegative(),
  z.custom<Uint8Array>((value) => value instanceof Uint8Array),
]);

export type BlobRequest = z.infer<typeof blobHeader>;

/** `open` fails for a blob that the zone may not have. Returns a function that stops serving. */
export const serveZoneBlobs = (
  links: Pick<FederationLinks, 'handle'>,
  open: (zone: string, request: BlobRequest) => Promise<Result<OpenBlob>>,
): (() => void) =>
  links.handle('image', (zone, header, stream) => {
    const connection = openMessageStream(stream);
    const send = async (): Promise<void> => {
      const opened = await open(zone, blobHeader.parse(header));
      if (opened.ok) {
        await connection.send(opened.value.sizeBytes);
        for await (const bytes of opened.value.bytes) {
          for (let at = 0; at < bytes.length; at += CHUNK_LIMIT_BYTES) {
            await connection.send(bytes.subarray(at, at + CHUNK_LIMIT_BYTES));
          }
        }
      }
      connection.end();
    };
    stream.resume();
    send().catch(() => stream.destroy());
  });

/** Errors: not-found, unavailable, timeout. */
export async function requestZoneBlob(
  links: Pick<FederationLinks, 'open'>,
  clock: Clock,
  zone: string,
  request: BlobRequest,
): Promise<Result<OpenBlob>> {
  const opened = await links.open(zone, 'image', request);
  if (!opened.ok) return opened;
  const stream = opened.value;
  const messages = openMessageStream(stream).receive(blobMessage);
  const next = async (): Promise<number | Uint8Array | undefined> => {
    const late = new SkeinError('timeout', `zone ${zone} stopped sending ${request.digest}`);
    const timer = clock.setTimer(IDLE_TIMEOUT_MS, () => stream.destroy(late));
    const { value } = (await messages.next().finally(timer.cancel)) as IteratorResult<
      number | Uint8Array,
      undefined
    >;
    return value;
  };
  async function* bytes(): AsyncGenerator<Uint8Array> {
    try {
      for (let chunk = await next(); chunk instanceof Uint8Array; chunk = await next()) yield chunk;
    } finally {
      stream.destroy();
    }
  }
  const sizeBytes = await next().catch(asSkeinError);
  if (typeof sizeBytes === 'number') return ok({ sizeBytes, bytes: bytes() });
  stream.destroy();
  const missing = new SkeinError('not-found', `zone ${zone} does not have ${request.digest}`);
  return failed(sizeBytes instanceof SkeinError ? sizeBytes : missing);
}
