// Parses a plain YAML scalar by the rules of sigs.k8s.io/yaml, as kubectl does: `yes` is true, 0400 is 256. Pure.

export type Scalar = string | number | boolean | null;

const WORDS: ReadonlyMap<string, boolean | null> = new Map([
  ...spellings(['y', 'yes', 'true', 'on'], true),
  ...spellings(['n', 'no', 'false', 'off'], false),
  ...spellings(['', '~', 'null'], null),
]);

/** Accepts `no`, `No` and `NO`, but not `nO`. */
function spellings<T>(words: readonly string[], value: T): (readonly [string, T])[] {
  return words
    .flatMap((word) => [word, word.slice(0, 1).toUpperCase() + word.slice(1), word.toUpperCase()])
    .map((word) => [word, value]);
}

const NOT_FINITE = /^([-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/;
const WHOLE = /^([-+]?)(0x[0-9a-f]+|0b[01]+|0o?[0-7]+|0|[1-9][0-9]*)$/i;
const FRACTION = /^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$/;

/** The range of 64-bit integers. Longer numbers stay text, unless they are decimal. */
const LARGEST = 2n ** 64n - 1n;
const SMALLEST = -(2n ** 63n);

/** Longer texts are outside the 64-bit range, and BigInt would take long to parse them. */
const DIGITS_LIMIT = 1_000;

function wholeNumber(text: string): number | undefined {
  if (text.length > DIGITS_LIMIT) return undefined;
  const [, sign, digits = ''] = WHOLE.exec(text) ?? [];
  if (sign === undefined) return undefined;
  const isOctal = /^0[0-7]/.test(digits);
  const size = BigInt(isOctal ? `0o${digits.slice(1)}` : digits.toLowerCase());
  const value = sign === '-' ? -size : size;
  return value >= SMALLEST && value <= LARGEST ? Number(value) : undefined;
}

/** The value of a scalar without quotes. Numbers above 2^53 lose their last digits, as everywhere in JSON here. */
export function readScalar(text: string): Scalar {
  const word = WORDS.get(text);
  if (word !== undefined) return word;
  if (!/^[-+.0-9]/.test(text)) return text;
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  if (NOT_FINITE.test(text))
    return Number(text.replace(/\.inf/i, 'Infinity').replace(/\.nan/i, 'NaN'));
  // If a number begins with a decimal point, underscores are only allowed between digits.
  const digits = text.replaceAll(text.startsWith('.') ? /(?<=\d)_(?=\d)/g : '_', '');
  const whole = wholeNumber(digits);
  if (whole !== undefined) return whole;
  const value = FRACTION.test(digits) ? Number(digits) : Number.NaN;
  return Number.isFinite(value) ? value : text;
}
