// Parses Kubernetes quantities such as 250m, 1.5, 64Mi and 2e3.

const SUFFIXES: Readonly<Record<string, number>> = {
  n: 1e-9,
  u: 1e-6,
  m: 1e-3,
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** The quantity as a number. Undefined for other texts. */
export function amountOf(text: string): number | undefined {
  const [, digits, suffix] =
    /^([+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?)([a-zA-Z]*)$/.exec(text) ?? [];
  const unit = SUFFIXES[suffix ?? '?'];
  return unit === undefined ? undefined : Number(digits) * unit;
}

/** A size for people: `43.2 MB`. */
export function bytesText(bytes: number): string {
  const [size, unit] = bytes < 1e9 ? [bytes / 1e6, 'MB'] : [bytes / 1e9, 'GB'];
  return `${size.toFixed(1)} ${unit}`;
}

const BINARY_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'] as const;

/** A size in the units of Kubernetes' requests and limits, with three significant digits: `43.2 MiB`. */
export function binaryBytesText(bytes: number): string {
  const power = Math.floor(Math.log2(Math.max(1, Math.abs(bytes))) / 10);
  const at = Math.min(power, BINARY_UNITS.length - 1);
  const size = bytes / 1_024 ** at;
  return `${Math.abs(size) < 100 ? Number(size.toPrecision(3)) : Math.round(size)} ${BINARY_UNITS[at]}`;
}
