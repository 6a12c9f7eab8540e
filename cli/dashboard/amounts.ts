// Parses Kubernetes quantities approximately, and formats sizes, prices and fractions for the page.

const BINARY = ['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const DECIMAL = ['n', 'u', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];

/** The value of a quantity such as `500m` or `16Gi`. Undefined for any other text. */
export function amountOf(quantity: string | undefined): number | undefined {
  const [, digits, suffix = ''] =
    /^([\d.]+(?:[eE][+-]?\d+)?)([KMGTPE]i|[numkMGTPE])?$/.exec(quantity ?? '') ?? [];
  if (digits === undefined) return undefined;
  const scale = BINARY.includes(suffix)
    ? 1024 ** (BINARY.indexOf(suffix) + 1)
    : 1000 ** (DECIMAL.indexOf(suffix) - DECIMAL.indexOf(''));
  return Number(digits) * scale;
}

/** Rounds to three significant digits, but never within the whole part. */
export const numberText = (value: number): string =>
  String(value >= 100 ? Math.round(value) : Number(value.toPrecision(3)));

export function sizeText(bytes: number): string {
  const power = BINARY.findLastIndex((_, at) => bytes >= 1024 ** (at + 1));
  return `${numberText(bytes / 1024 ** (power + 1))} ${BINARY[power] ?? ''}B`;
}

/** Prices have no currency: the user chooses one for all machines. */
export const priceText = (perHour: number): string =>
  `${perHour < 1 ? perHour.toFixed(4).replace(/0{1,2}$/, '') : perHour.toFixed(2)}/h`;

export const percentText = (fraction: number): string => `${Math.round(fraction * 100)}%`;

/** The sum of the known values. Undefined if none is known. */
export function sumOf(values: readonly (number | undefined)[]): number | undefined {
  const known = values.filter((value) => value !== undefined);
  return known.length === 0 ? undefined : known.reduce((sum, value) => sum + value, 0);
}
