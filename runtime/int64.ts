// 64-bit integers in JSON. Pure.
//
// A JavaScript number rounds the largest int64, which manifests use for "forever", up to 2^63. Go clients cannot decode
// that, and would fail on every list that contains it. So an int64 field stores the next smaller number, which is safe
// wherever it is printed, and both numbers are sent to clients as the largest int64. The smallest is treated alike.

const BOUND = 2 ** 63;
/** The largest number below 2^63. */
const STORED_BOUND = BOUND - 1024;

/** The number to store in an int64 field; undefined if the value is not an integer in that range. */
export function toInt64(value: unknown): number | undefined {
  if (typeof value !== 'number' || !Number.isInteger(value) || Math.abs(value) > BOUND) {
    return undefined;
  }
  return Math.max(-STORED_BOUND, Math.min(STORED_BOUND, value));
}

/** The largest or smallest int64, if the number stands for it. */
export function int64BoundOf(value: number): bigint | undefined {
  const size = Math.abs(value);
  if (size !== BOUND && size !== STORED_BOUND) return undefined;
  return value > 0 ? 2n ** 63n - 1n : -(2n ** 63n);
}

const BOUND_DIGITS = '922337203685477';
/** An escape or a quote, which tell where strings are, or a long integer. */
const TOKEN = /\\.|"|(?<![\d.])-?922337203685477[56]000(?![\d.eE])/g;

/** The same JSON text, with the exact digits of the largest and the smallest int64. */
export function withInt64Bounds(json: string): string {
  if (!json.includes(BOUND_DIGITS)) return json;
  let isInString = false;
  return json.replaceAll(TOKEN, (token) => {
    if (token === '"') isInString = !isInString;
    return isInString || token.length <= 2 ? token : String(int64BoundOf(Number(token)));
  });
}
