// Btrfs send streams, compressed with Brotli. Each command of a stream has a checksum, which the receiver verifies.

import { pipeline } from 'node:stream/promises';
import { constants, createBrotliCompress, createBrotliDecompress } from 'node:zlib';
import { asSkeinError, SkeinError, type ErrorCode } from '../../../../runtime/index.ts';
import type { Transfer } from './btrfs-program.ts';

const CHUNK_BYTES = 256 * 1_024;
/** The fastest setting that still finds matches. */
const QUALITY = 1;

/** The output of `btrfs send`. Throws if it is incomplete. */
export async function* readSendStream(sending: Transfer): AsyncGenerator<Uint8Array> {
  const params = { [constants.BROTLI_PARAM_QUALITY]: QUALITY };
  const compressed = createBrotliCompress({ chunkSize: CHUNK_BYTES, params });
  // A failure of the pipeline also fails the loop below.
  pipeline(sending.child.stdout, compressed).catch(() => undefined);
  try {
    yield* compressed;
    const failure = await sending.failure;
    if (failure !== undefined) throw new Error(failure);
  } catch (error) {
    throw new SkeinError('unavailable', `cannot send the snapshot: ${asSkeinError(error).message}`);
  } finally {
    await sending.stop();
  }
}

function codeOf(failure: string): ErrorCode {
  if (/No space left/.test(failure)) return 'too-large';
  if (/(cannot|could not) find parent subvolume/.test(failure)) return 'not-found';
  return /interrupted|Input\/output error|Read-only file/.test(failure) ? 'unavailable' : 'corrupt';
}

/** Feeds `btrfs receive`, and returns when it has exited. Throws unless the whole stream was applied. */
export async function writeSendStream(
  receiving: Transfer,
  stream: AsyncIterable<Uint8Array>,
): Promise<void> {
  let broken: string | undefined;
  async function* source(): AsyncGenerator<Uint8Array> {
    try {
      yield* stream;
    } catch (error) {
      broken = asSkeinError(error).message;
      throw error;
    }
  }
  const { child } = receiving;
  child.stdout.resume();
  const fed = pipeline(
    source,
    createBrotliDecompress({ chunkSize: CHUNK_BYTES }),
    child.stdin,
  ).then(
    () => undefined,
    (error: unknown) => asSkeinError(error).message,
  );
  // After a failure of the program the stream is not awaited, because it may have stalled.
  const failure = (await receiving.failure) ?? (await fed);
  if (failure === undefined && broken === undefined) return;
  const code = broken === undefined ? codeOf(failure!) : 'unavailable';
  throw new SkeinError(code, `cannot receive the snapshot: ${broken ?? failure}`);
}
