// Parses durations such as `1h30m`, in the dialects of Go, Prometheus, Compose and Skein's own flags. Pure.

const MS = 1_000_000n;
const DAY = 86_400_000n * MS;

/** Each unit in nanoseconds. */
export const DURATION_UNITS = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: MS,
  s: 1_000n * MS,
  m: 60_000n * MS,
  h: 3_600_000n * MS,
  d: DAY,
  w: 7n * DAY,
  y: 365n * DAY,
} as const;

type Unit = keyof typeof DURATION_UNITS;

export interface DurationDialect {
  readonly units: readonly Unit[];
  /** `decimal` also allows a sign, fractions, and `0` without a unit. `short` is an integer of up to nine digits. */
  readonly numbers: 'decimal' | 'integer' | 'short';
  /** Each unit occurs at most once, in the order of `units`. */
  readonly isOrdered?: true;
}

/** Go's `time.ParseDuration`, which Kubernetes uses. */
export const GO_DURATION: DurationDialect = {
  units: ['h', 'm', 's', 'ms', 'us', 'µs', 'μs', 'ns'],
  numbers: 'decimal',
};

/** As people write them: `90s`, `1h30m`, `7d`. */
export const PLAIN_DURATION: DurationDialect = { units: ['d', 'h', 'm', 's'], numbers: 'short' };

const NUMBERS = { decimal: /^(\d+(\.\d*)?|\.\d+)$/, integer: /^\d+$/, short: /^\d{1,9}$/ } as const;
const PART = /([\d.]+)([^\d.]+)/gy;

/** Undefined if the text is no duration in this dialect. Fractions of a nanosecond are dropped. */
export function parseDurationNs(
  text: string,
  { units, numbers, isOrdered }: DurationDialect,
): bigint | undefined {
  const unsigned = numbers === 'decimal' ? text.replace(/^[+-]/, '') : text;
  if (numbers === 'decimal' && unsigned === '0') return 0n;
  let nanos = 0n;
  let length = 0;
  let firstAllowed = 0;
  for (const [part, amount = '', unit] of unsigned.matchAll(PART)) {
    const index = units.indexOf(unit as Unit, firstAllowed);
    if (index < 0 || !NUMBERS[numbers].test(amount)) return undefined;
    const [whole = '', fraction = ''] = amount.split('.');
    nanos +=
      (BigInt(whole + fraction) * DURATION_UNITS[unit as Unit]) / 10n ** BigInt(fraction.length);
    length += part.length;
    if (isOrdered) firstAllowed = index + 1;
  }
  if (length === 0 || length < unsigned.length) return undefined;
  return text.startsWith('-') ? -nanos : nanos;
}

/** As `parseDurationNs`, in milliseconds. Whole milliseconds are exact. */
export function parseDurationMs(text: string, dialect: DurationDialect): number | undefined {
  const nanos = parseDurationNs(text, dialect);
  return nanos === undefined ? undefined : Number(nanos / MS) + Number(nanos % MS) / Number(MS);
}
