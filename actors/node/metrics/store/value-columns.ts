// Gorilla-style compression for columns of samples that grow side by side: each value is stored as its difference from
// the previous one. Pure.
//
//   the same as before                 0
//   differs in the way of the last one 1 0 <difference>
//   in bits                            1 1 0 <5 bits: leading zeros> <6 bits: width> <the bits between the zeros>
//   in decimal digits                  1 1 1 <3 bits: how many after the point> <5 bits: width> <difference>
//
// The bits are those of Gorilla (Pelkonen and others, VLDB 2015). Most metrics have few decimal digits, such as seconds of
// CPU, and in these a small step stays small. All columns share blocks of one buffer, because a buffer of its own would cost
// a column more than its content.

const BLOCK_BYTES = 64;
const BLOCK_BITS = BLOCK_BYTES * 8;
/** How many blocks are reserved at once, as a power of two. */
const SLAB_BITS = 10;
const SLAB_BLOCKS = 1 << SLAB_BITS;
const LEADING_LIMIT = 31;
/** The approximate cost of switching to another encoding. */
const ENCODING_SWITCH_BITS = 11;

/** The encoding of a column's last difference. */
const NO_WAY = 0;
const BY_BITS = 1;
const BY_DIGITS = 2;

export interface ValueColumns {
  /** Adds an empty column, and returns its number. */
  readonly add: () => number;
  readonly append: (column: number, value: number) => void;
  /** 0 for an empty column. */
  readonly last: (column: number) => number;
  /** The encoded bytes of a column, which `readValues` decodes. */
  readonly bytesOf: (column: number) => Uint8Array;
  readonly usedBytes: () => number;
}

const one = new Float64Array(1);
/** The halves of `one`, the lower one first. */
const halves = new Uint32Array(one.buffer);

const larger = <T extends Float64Array | Uint32Array | Int32Array | Uint8Array>(
  into: T,
  from: T,
): T => {
  into.set(from);
  return into;
};

/**
 * The scales for 0, 1, 2 and more decimal places, up to nanoseconds. At most eight scales, so that three bits select
 * one.
 */
const SCALES: readonly number[] = [1, 10, 100, 1e3, 1e4, 1e6, 1e9];

const STEPS_LIMIT = 2 ** 31;

/**
 * The difference as a zigzag integer below 2^32: 12.34 to 12.30 is -4 with two digits, and is written as 7. 0 if
 * `steppedBy` would not reproduce `value` exactly.
 */
function differenceIn(scale: number, last: number, value: number): number {
  const times = SCALES[scale]!;
  const from = Math.round(last * times);
  const steps = Math.round(value * times) - from;
  const isExact =
    steps > -STEPS_LIMIT && steps < STEPS_LIMIT && Object.is((from + steps) / times, value);
  if (!isExact || from / times !== last) return 0;
  return steps < 0 ? -2 * steps - 1 : 2 * steps;
}

function steppedBy(scale: number, last: number, difference: number): number {
  const times = SCALES[scale] ?? 1;
  const steps = difference % 2 === 1 ? -(difference + 1) / 2 : difference / 2;
  return (Math.round(last * times) + steps) / times;
}

export function createValueColumns(): ValueColumns {
  const slabs: Uint8Array[] = [];
  /** For each block, the next block of the same column. */
  const links: Int32Array[] = [];
  let blocks = 0;

  let count = 0;
  let lasts = new Float64Array(64);
  let bits = new Uint32Array(64);
  let firsts = new Int32Array(64);
  let tails = new Int32Array(64);
  let encodings = new Uint8Array(64);
  /** For the bit encoding, the leading and trailing zeros; for the decimal encoding, the scale and the width. */
  let befores = new Uint8Array(64);
  let afters = new Uint8Array(64);

  const grow = (): void => {
    const size = lasts.length * 2;
    lasts = larger(new Float64Array(size), lasts);
    bits = larger(new Uint32Array(size), bits);
    firsts = larger(new Int32Array(size), firsts);
    tails = larger(new Int32Array(size), tails);
    encodings = larger(new Uint8Array(size), encodings);
    befores = larger(new Uint8Array(size), befores);
    afters = larger(new Uint8Array(size), afters);
  };

  const addBlock = (column: number, isFirst: boolean): void => {
    if (blocks === slabs.length << SLAB_BITS) {
      slabs.push(new Uint8Array(SLAB_BLOCKS * BLOCK_BYTES));
      links.push(new Int32Array(SLAB_BLOCKS));
    }
    if (isFirst) firsts[column] = blocks;
    else {
      const tail = tails[column]!;
      links[tail >>> SLAB_BITS]![tail % SLAB_BLOCKS] = blocks;
    }
    tails[column] = blocks++;
  };

  const put = (column: number, value: number, width: number): void => {
    let at = bits[column]!;
    bits[column] = at + width;
    for (let left = width; left > 0;) {
      const inBlock = at % BLOCK_BITS;
      if (inBlock === 0) addBlock(column, at === 0);
      const tail = tails[column]!;
      const slab = slabs[tail >>> SLAB_BITS]!;
      const begin = (tail % SLAB_BLOCKS) * BLOCK_BYTES;
      const end = begin + BLOCK_BYTES;
      for (let position = begin + (inBlock >>> 3); left > 0 && position < end; position++) {
        const free = 8 - (at & 7);
        const take = free < left ? free : left;
        slab[position]! |= ((value >>> (left - take)) & ((1 << take) - 1)) << (free - take);
        at += take;
        left -= take;
      }
    }
  };

  /** Writes a zero bit. Blocks are zero-filled, so this only advances the position. */
  const putZero = (column: number): void => {
    if (bits[column]!++ % BLOCK_BITS === 0) addBlock(column, false);
  };

  /** The bits of a difference without the zeros at both ends. */
  const putBits = (column: number, high: number, low: number): void => {
    const trailing = afters[column]!;
    const width = 64 - befores[column]! - trailing;
    let top = high;
    let bottom = low;
    if (trailing >= 32) {
      bottom = high >>> (trailing - 32);
      top = 0;
    } else if (trailing > 0) {
      bottom = ((low >>> trailing) | (high << (32 - trailing))) >>> 0;
      top = high >>> trailing;
    }
    if (width > 32) put(column, top, width - 32);
    put(column, bottom, Math.min(width, 32));
  };

  /** Reuses the last decimal encoding if the value fits it, and returns whether it did. */
  const putDigitsAgain = (column: number, last: number, value: number): boolean => {
    if (encodings[column] !== BY_DIGITS) return false;
    const difference = differenceIn(befores[column]!, last, value);
    const width = 32 - Math.clz32(difference);
    const known = afters[column]!;
    if (difference === 0 || width > known || known > width + ENCODING_SWITCH_BITS) return false;
    put(column, 2, 2);
    put(column, difference, known);
    return true;
  };

  const append = (column: number, value: number): void => {
    const last = lasts[column]!;
    const isFirst = bits[column] === 0;
    if (!isFirst && Object.is(value, last)) return putZero(column);
    lasts[column] = value;
    if (!isFirst && putDigitsAgain(column, last, value)) return;
    one[0] = value;
    const low = halves[0]!;
    const high = halves[1]!;
    if (isFirst) {
      put(column, high, 32);
      return put(column, low, 32);
    }
    one[0] = last;
    const lowest = (low ^ halves[0]!) >>> 0;
    const highest = (high ^ halves[1]!) >>> 0;
    const leading = Math.min(
      LEADING_LIMIT,
      highest === 0 ? 32 + Math.clz32(lowest) : Math.clz32(highest),
    );
    const trailing =
      lowest === 0 ? 63 - Math.clz32(highest & -highest) : 31 - Math.clz32(lowest & -lowest);
    const width = 64 - leading - trailing;
    const isAgain =
      encodings[column] === BY_BITS &&
      leading >= befores[column]! &&
      trailing >= afters[column]! &&
      64 - befores[column]! - afters[column]! <= width + ENCODING_SWITCH_BITS;
    if (isAgain) {
      put(column, 2, 2);
      return putBits(column, highest, lowest);
    }
    for (let scale = 0; scale < SCALES.length; scale++) {
      const difference = differenceIn(scale, last, value);
      if (difference === 0) continue;
      const digits = 32 - Math.clz32(difference);
      if (digits >= width) break;
      encodings[column] = BY_DIGITS;
      befores[column] = scale;
      afters[column] = digits;
      put(column, (7 << 8) | (scale << 5) | (digits - 1), 11);
      return put(column, difference, digits);
    }
    encodings[column] = BY_BITS;
    befores[column] = leading;
    afters[column] = trailing;
    put(column, (6 << 11) | (leading << 6) | (width & 63), 14);
    return putBits(column, highest, lowest);
  };

  return {
    add: () => {
      if (count === lasts.length) grow();
      encodings[count] = NO_WAY;
      return count++;
    },
    append,
    last: (column) => lasts[column]!,
    bytesOf: (column) => {
      const bytes = new Uint8Array(Math.ceil(bits[column]! / 8));
      let block = firsts[column]!;
      for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
        const from = (block % SLAB_BLOCKS) * BLOCK_BYTES;
        const length = Math.min(BLOCK_BYTES, bytes.length - at);
        bytes.set(slabs[block >>> SLAB_BITS]!.subarray(from, from + length), at);
        block = links[block >>> SLAB_BITS]![block % SLAB_BLOCKS]!;
      }
      return bytes;
    },
    usedBytes: () => blocks * BLOCK_BYTES,
  };
}

/** Changes these bits of `one`. */
function flip(high: number, low: number): void {
  halves[1]! ^= high;
  halves[0]! ^= low;
}

/** The first `count` values of a column. Bytes that are cut short or damaged give wrong values, and no error. */
export function readValues(bytes: Uint8Array, count: number): Float64Array {
  const values = new Float64Array(count);
  let at = 0;
  const take = (width: number): number => {
    let value = 0;
    for (let left = width; left > 0;) {
      const free = 8 - (at & 7);
      const part = free < left ? free : left;
      const byte = bytes[at >>> 3] ?? 0;
      value = value * (1 << part) + ((byte >>> (free - part)) & ((1 << part) - 1));
      at += part;
      left -= part;
    }
    return value;
  };
  halves[1] = take(32);
  halves[0] = take(32);
  let value = one[0]!;
  let encoding = NO_WAY;
  let width = 0;
  let trailing = 0;
  let scale = 0;
  for (let index = 0; index < count; index++) {
    if (index > 0 && take(1) === 1) {
      if (take(1) === 1) {
        encoding = take(1) === 1 ? BY_DIGITS : BY_BITS;
        if (encoding === BY_DIGITS) {
          scale = take(3);
          width = take(5) + 1;
        } else {
          const leading = take(5);
          width = take(6) || 64;
          trailing = Math.max(0, 64 - leading - width);
        }
      }
      if (encoding === BY_DIGITS) value = steppedBy(scale, value, take(width));
      else {
        one[0] = value;
        const top = width > 32 ? take(width - 32) : 0;
        const bottom = take(Math.min(width, 32));
        if (trailing >= 32) flip(bottom << (trailing - 32), 0);
        else if (trailing === 0) flip(top, bottom);
        else flip((top << trailing) | (bottom >>> (32 - trailing)), bottom << trailing);
        value = one[0]!;
      }
    }
    values[index] = value;
  }
  return values;
}
