// The minimum and maximum size of a string, list or map.

export interface SizeRange {
  readonly least: number;
  readonly most: number;
}

/** Represents an unbounded size. It is finite, so that multiplying it by zero gives zero. */
export const UNBOUNDED = 2 ** 64;
export const ANY_SIZE: SizeRange = { least: 0, most: UNBOUNDED };

export const exactly = (size: number): SizeRange => ({ least: size, most: size });
export const either = (one: SizeRange, two: SizeRange): SizeRange => ({
  least: Math.min(one.least, two.least),
  most: Math.max(one.most, two.most),
});
export const together = (one: SizeRange, two: SizeRange): SizeRange => ({
  least: one.least + two.least,
  most: Math.min(UNBOUNDED, one.most + two.most),
});
export const product = (one: SizeRange, two: SizeRange): SizeRange => ({
  least: one.least * two.least,
  most: Math.min(UNBOUNDED, one.most * two.most),
});
