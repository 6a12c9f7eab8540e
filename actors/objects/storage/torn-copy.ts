// Marks the tar stream of a volume as torn: its files changed while they were read.
//
// The mark follows the end of the archive, where tar ignores it, so earlier releases store and restore such a stream.

/** Arbitrary bytes. A tar archive ends with zeros. */
export const TORN_MARK: Buffer = Buffer.from('c1f4d06b8e2a47539b7d35e8a60c92f1', 'hex');

/** Passes the stream on. If it is torn, awaits `onTorn` before it ends. */
export async function* withTornCheck(
  bytes: AsyncIterable<Uint8Array>,
  onTorn: () => Promise<void> | void,
): AsyncGenerator<Uint8Array> {
  let tail = Buffer.alloc(0);
  for await (const chunk of bytes) {
    tail = Buffer.concat([tail, chunk.subarray(-TORN_MARK.length)]).subarray(-TORN_MARK.length);
    yield chunk;
  }
  if (tail.equals(TORN_MARK)) await onTorn();
}
