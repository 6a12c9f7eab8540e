// Parses and formats numbers: in queries, in labels such as `le`, and in results.

const words: Readonly<Record<string, number>> = { inf: Infinity, infinity: Infinity, nan: NaN };

/** Whether an identifier in a query is a number: `Inf` or `NaN`, in any case. */
export const isNumberWord = (text: string): boolean => /^(inf|nan)$/i.test(text);

/** Parses a number as Go does, including `0x1f`, `0755` and `1_000`. Returns NaN if the text is not a number. */
export function numberOf(text: string): number {
  const sign = text.startsWith('-') ? -1 : 1;
  const digits = text.replace(/^[+-]/, '').replaceAll('_', '').toLowerCase();
  if (Object.hasOwn(words, digits)) return sign * words[digits]!;
  if (/^0[0-7]+$/.test(digits)) return sign * parseInt(digits, 8);
  return /^(0x[\da-f]+|(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?)$/.test(digits)
    ? sign * Number(digits)
    : NaN;
}

/** Formats a value as results show it: `0.5`, `1e+21`, `+Inf`. */
export function numberText(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  if (Object.is(value, -0)) return '-0';
  const text = String(value);
  // Go writes two digits after the e.
  return text.includes('e') ? text.replace(/e([+-])(\d)$/, 'e$10$2') : text;
}

/** Formats a number with all its digits and no exponent, as `count_values` writes it into a label. */
export function plainText(value: number): string {
  const text = numberText(value);
  const found = /^(-?)(\d)(?:\.(\d+))?e([+-]\d+)$/.exec(text);
  if (found === null) return text;
  const [, sign, whole, fraction = '', power] = found;
  const digits = whole! + fraction;
  const point = 1 + Number(power);
  return point > 0
    ? `${sign}${digits.padEnd(point, '0')}`
    : `${sign}0.${'0'.repeat(-point)}${digits}`;
}
