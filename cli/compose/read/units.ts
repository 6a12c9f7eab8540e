// Parses durations and byte sizes into their canonical text. Invalid text gives undefined.

import {
  DURATION_UNITS,
  GO_DURATION,
  parseDurationNs,
  type DurationDialect,
} from '../../../runtime/index.ts';
import type { Bytes, Duration } from '../project.ts';

const SECOND_NS = Number(DURATION_UNITS.s);
const MINUTE_NS = Number(DURATION_UNITS.m);

export const COMPOSE_DURATION: DurationDialect = {
  ...GO_DURATION,
  units: ['w', 'd', ...GO_DURATION.units],
};

/** As Go prints a duration: `1h0m0s`, `1.5s`, `250ms`. */
function formatDuration(ns: number): Duration {
  if (ns === 0) return '0s';
  if (ns < SECOND_NS) {
    const unit = (['ms', 'µs', 'ns'] as const).find((name) => ns >= DURATION_UNITS[name])!;
    return `${ns / Number(DURATION_UNITS[unit])}${unit}`;
  }
  const minutes = Math.floor(ns / MINUTE_NS);
  const hours = minutes >= 60 ? `${Math.floor(minutes / 60)}h` : '';
  const seconds = ((ns % MINUTE_NS) / SECOND_NS).toFixed(9).replace(/\.?0+$/, '');
  return `${hours}${minutes > 0 ? `${minutes % 60}m` : ''}${seconds}s`;
}

export function parseDuration(text: string): Duration | undefined {
  const ns = parseDurationNs(text, COMPOSE_DURATION);
  if (ns === undefined) return undefined;
  return `${ns < 0n ? '-' : ''}${formatDuration(Math.abs(Number(ns)))}`;
}

/** All units are powers of 1024: `1g`, `1gb` and `1GiB` are the same. */
export function parseBytes(text: string): Bytes | undefined {
  if (/^[+-]?\d+$/.test(text)) return BigInt(text).toString();
  const [, count, unit] = /^(\d+(?:\.\d*)?|\.\d+) ?(?:([kmgtp])(?:i?b)?|b)?$/i.exec(text) ?? [];
  if (count === undefined) return undefined;
  const power = unit === undefined ? 0 : 'kmgtp'.indexOf(unit.toLowerCase()) + 1;
  return String(Math.trunc(Number(count) * 1024 ** power));
}
