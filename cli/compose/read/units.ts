// Parses durations and byte sizes into their canonical text. Invalid text gives undefined.

import type { Bytes, Duration } from '../project.ts';

const SECOND_NS = 1e9;
const UNIT_NS: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  μs: 1e3,
  ms: 1e6,
  s: SECOND_NS,
  m: 60 * SECOND_NS,
  h: 3_600 * SECOND_NS,
  d: 86_400 * SECOND_NS,
  w: 604_800 * SECOND_NS,
};
const DURATION_PART = /(\d+(?:\.\d*)?|\.\d+)([nuµμm]?s|[mhdw])/g;

/** As Go prints a duration: `1h0m0s`, `1.5s`, `250ms`. */
function formatDuration(ns: number): Duration {
  if (ns === 0) return '0s';
  if (ns < SECOND_NS) {
    const unit = ['ms', 'µs', 'ns'].find((name) => ns >= UNIT_NS[name]!)!;
    return `${ns / UNIT_NS[unit]!}${unit}`;
  }
  const minutes = Math.floor(ns / UNIT_NS['m']!);
  const hours = minutes >= 60 ? `${Math.floor(minutes / 60)}h` : '';
  const seconds = ((ns % UNIT_NS['m']!) / SECOND_NS).toFixed(9).replace(/\.?0+$/, '');
  return `${hours}${minutes > 0 ? `${minutes % 60}m` : ''}${seconds}s`;
}

export function parseDuration(text: string): Duration | undefined {
  const unsigned = text.replace(/^[+-]/, '');
  if (unsigned === '0') return '0s';
  if (unsigned === '' || unsigned.replaceAll(DURATION_PART, '') !== '') return undefined;
  const ns = [...unsigned.matchAll(DURATION_PART)].reduce(
    (sum, [, count, unit]) => sum + Math.round(Number(count) * UNIT_NS[unit!]!),
    0,
  );
  return `${text.startsWith('-') && ns > 0 ? '-' : ''}${formatDuration(ns)}`;
}

/** All units are powers of 1024: `1g`, `1gb` and `1GiB` are the same. */
export function parseBytes(text: string): Bytes | undefined {
  if (/^[+-]?\d+$/.test(text)) return BigInt(text).toString();
  const [, count, unit] = /^(\d+(?:\.\d*)?|\.\d+) ?(?:([kmgtp])(?:i?b)?|b)?$/i.exec(text) ?? [];
  if (count === undefined) return undefined;
  const power = unit === undefined ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1;
  return String(Math.trunc(Number(count) * 1024 ** power));
}
