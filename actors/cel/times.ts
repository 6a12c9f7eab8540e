// CEL durations and timestamps: parsing and formatting, to the nanosecond.

import { DURATION_UNITS, GO_DURATION, parseDurationNs } from '../../runtime/index.ts';
import { ExpressionError } from './expression-error.ts';
import { Duration, Timestamp } from './values.ts';

const SECOND = DURATION_UNITS.s;
/** About 292 years: the most nanoseconds that fit into 64 bits. */
const DURATION_LIMIT = 2n ** 63n;

/** The first and the last second of the years 1 to 9999. */
const EARLIEST = -62_135_596_800n;
const LATEST = 253_402_300_799n;

/** The error for a string that cannot be parsed as the type. */
export const notReadable = (type: string): ExpressionError =>
  new ExpressionError(`type conversion error from 'string' to '${type}'`);

/** Reads texts such as `1h30m` and `-1.5s`. */
export function parseDuration(text: string): Duration {
  const nanos = parseDurationNs(text, GO_DURATION);
  if (nanos === undefined) throw notReadable('google.protobuf.Duration');
  return durationOf(nanos);
}

export function durationOf(nanos: bigint): Duration {
  if (nanos >= DURATION_LIMIT || nanos < -DURATION_LIMIT) {
    throw new ExpressionError('duration overflow');
  }
  return new Duration(nanos);
}

/** Formats a duration in seconds, such as `5400s` and `-1.5s`. */
export function durationText({ nanos }: Duration): string {
  const size = nanos < 0n ? -nanos : nanos;
  const fraction = String(size % SECOND)
    .padStart(9, '0')
    .replace(/0+$/, '');
  return `${nanos < 0n ? '-' : ''}${size / SECOND}${fraction && `.${fraction}`}s`;
}

const MOMENT =
  /^(\d{4})-(\d\d)-(\d\d)[Tt](\d\d):(\d\d):(\d\d)(?:[.,](\d+))?(?:[Zz]|([+-])(\d\d):(\d\d))$/;

export function parseTimestamp(text: string): Timestamp {
  const found = MOMENT.exec(text);
  if (found !== null) {
    const [year, month, day, hour, minute, second] = found.slice(1, 7).map(Number);
    const date = new Date(0);
    date.setUTCFullYear(year!, month! - 1, day);
    date.setUTCHours(hour!, minute, second);
    const isReal = date.getUTCMonth() === month! - 1 && date.getUTCDate() === day && hour! < 24;
    if (isReal && minute! < 60 && second! < 60) {
      const offset = (Number(found[9] ?? 0) * 60 + Number(found[10] ?? 0)) * 60;
      const seconds = date.getTime() / 1_000 - (found[8] === '-' ? -offset : offset);
      const nanos = BigInt((found[7] ?? '').slice(0, 9).padEnd(9, '0'));
      return timestampOf(BigInt(seconds) * SECOND + nanos);
    }
  }
  throw notReadable('google.protobuf.Timestamp');
}

export function timestampOf(nanos: bigint): Timestamp {
  if (nanos < EARLIEST * SECOND || nanos >= (LATEST + 1n) * SECOND) {
    throw new ExpressionError('timestamp overflow');
  }
  return new Timestamp(nanos);
}

/** The remainder that is never negative. */
const remainder = (value: bigint, size: bigint): bigint => ((value % size) + size) % size;

export function timestampText({ nanos }: Timestamp): string {
  const rest = remainder(nanos, SECOND);
  const fraction = String(rest).padStart(9, '0').replace(/0+$/, '');
  const seconds = dateOf(nanos - rest)
    .toISOString()
    .slice(0, 19);
  return `${seconds}${fraction && `.${fraction}`}Z`;
}

/** Converts nanoseconds to a Date, rounded down to the millisecond. */
export const dateOf = (nanos: bigint): Date =>
  new Date(Number((nanos - remainder(nanos, 1_000_000n)) / 1_000_000n));
