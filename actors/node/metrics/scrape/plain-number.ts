// Parses numbers in the common forms that exporters print, several times as fast as `Number`. Pure.

const ZERO = 48;
const NINE = 57;
const POINT = 46;
const MINUS = 45;
const PLUS = 43;
const EXPONENT = 101;
/** This many digits are always exact. */
const DIGITS_LIMIT = 15;
/**
 * Powers of ten up to 10^22 are exact doubles, so a single multiplication or division gives the correctly rounded
 * result.
 */
const POWERS = Array.from({ length: 23 }, (_, power) => 10 ** power);

/** Where the last number ended. */
let end = 0;
export const endOfNumber = (): number => end;

/**
 * Parses a number such as `17`, `-0.25` or `1.5e+06`. NaN for any other form, and for numbers that this fast path
 * cannot convert exactly.
 */
export function plainNumber(text: string, from: number): number {
  let at = from;
  let code = text.charCodeAt(at);
  const isNegative = code === MINUS;
  if (isNegative) code = text.charCodeAt(++at);
  let mantissa = 0;
  let digits = 0;
  let power = 0;
  for (; code >= ZERO && code <= NINE; code = text.charCodeAt(++at), digits++) {
    mantissa = mantissa * 10 + code - ZERO;
  }
  if (code === POINT) {
    code = text.charCodeAt(++at);
    for (; code >= ZERO && code <= NINE; code = text.charCodeAt(++at), digits++, power--) {
      mantissa = mantissa * 10 + code - ZERO;
    }
  }
  if (digits === 0 || digits > DIGITS_LIMIT) return NaN;
  if (code === EXPONENT) {
    code = text.charCodeAt(++at);
    const isSmall = code === MINUS;
    if (isSmall || code === PLUS) code = text.charCodeAt(++at);
    const first = at;
    let exponent = 0;
    for (; code >= ZERO && code <= NINE && at < first + 3; code = text.charCodeAt(++at)) {
      exponent = exponent * 10 + code - ZERO;
    }
    if (at === first) return NaN;
    power += isSmall ? -exponent : exponent;
  }
  end = at;
  if (power < -22 || power > 22) return NaN;
  const value = power < 0 ? mantissa / POWERS[-power]! : mantissa * POWERS[power]!;
  return isNegative ? -value : value;
}
