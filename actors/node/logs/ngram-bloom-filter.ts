// A Bloom filter over 4-grams, which lets a search skip compressed blocks that cannot match. Pure.
//
// Every four consecutive bytes set one bit, ignoring case.

/** The maximum size of a filter: 1.6 % of a full block. */
const FILTER_LIMIT_BYTES = 4096;
const MIN_FILTER_BYTES = 64;
/** How many bytes of a block share a byte of its filter. */
const SHARE = 64;

const NEWLINE = 0x0a;
const SPACE = 0x20;
/** A line's text is preceded by its timestamp, stream and tag. */
const FIELDS = 3;

const lower = Uint8Array.from({ length: 256 }, (_, c) => (c >= 0x41 && c <= 0x5a ? c + 32 : c));

/** `mask` is the number of bits, a power of two, minus one. */
const bitOf = (gram: number, mask: number): number => {
  const hash = Math.imul(gram, 0x9e3779b1);
  return (hash ^ (hash >>> 15)) & mask;
};

const sizeFor = (bytes: number): number => {
  const wanted = 2 ** Math.ceil(Math.log2(Math.max(1, bytes / SHARE)));
  return Math.min(FILTER_LIMIT_BYTES, Math.max(MIN_FILTER_BYTES, wanted));
};

export const FILTER_OF_ANYTHING: Uint8Array = new Uint8Array(MIN_FILTER_BYTES).fill(0xff);

/** The filter for the texts of these lines. */
export function filterOf(lines: Uint8Array): Uint8Array {
  const filter = new Uint8Array(sizeFor(lines.length));
  const mask = filter.length * 8 - 1;
  let gram = 0;
  let count = 0;
  let fields = 0;
  for (let at = 0; at < lines.length; at++) {
    const byte = lines[at]!;
    if (byte === NEWLINE) {
      fields = 0;
      count = 0;
    } else if (fields < FIELDS) {
      if (byte === SPACE) fields++;
    } else {
      gram = (gram << 8) | lower[byte]!;
      if (++count < 4) continue;
      const bit = bitOf(gram, mask);
      filter[bit >> 3]! |= 1 << (bit & 7);
    }
  }
  return filter;
}

/** False if no line of the block contains this text; true if a line may. */
export function mayContain(filter: Uint8Array, text: Uint8Array): boolean {
  const mask = filter.length * 8 - 1;
  let gram = 0;
  for (let at = 0; at < text.length; at++) {
    gram = (gram << 8) | lower[text[at]!]!;
    if (at < 3) continue;
    const bit = bitOf(gram, mask);
    if ((filter[bit >> 3]! & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}
