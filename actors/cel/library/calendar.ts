// Parts of a point in time, such as its hour, in UTC or another time zone.

import { ExpressionError } from '../expression-error.ts';
import { dateOf } from '../times.ts';
import type { Duration, Timestamp } from '../values.ts';
import type { Implementation } from './signature.ts';

const OFFSET = /^([+-]?)(\d\d):(\d\d)$/;

/** A Date whose UTC fields show the local time in the given time zone. */
function dateIn({ nanos }: Timestamp, zone: string): Date {
  const date = dateOf(nanos);
  if (zone === 'UTC' || zone === '') return date;
  const offset = OFFSET.exec(zone);
  if (offset !== null) {
    const minutes = Number(offset[2]) * 60 + Number(offset[3]);
    return new Date(date.getTime() + (offset[1] === '-' ? -minutes : minutes) * 60_000);
  }
  const parts = Object.fromEntries(
    formatOf(zone)
      .formatToParts(date)
      .map(({ type, value }) => [type, Number(value)]),
  );
  const { year, month, day, hour, minute, second } = parts;
  const local = new Date(0);
  local.setUTCFullYear(year!, month! - 1, day);
  local.setUTCHours(hour!, minute, second, date.getUTCMilliseconds());
  return local;
}

/**
 * Formatters by lower-case time zone name, since any case is accepted. With some 600 time zones, the cache stays small.
 */
const formats = new Map<string, Intl.DateTimeFormat>();

function formatOf(timeZone: string): Intl.DateTimeFormat {
  const known = formats.get(timeZone.toLowerCase());
  if (known !== undefined) return known;
  try {
    const number = 'numeric';
    const format = new Intl.DateTimeFormat('en-US', {
      timeZone,
      hourCycle: 'h23',
      year: number,
      month: number,
      day: number,
      hour: number,
      minute: number,
      second: number,
    });
    formats.set(timeZone.toLowerCase(), format);
    return format;
  } catch {
    throw new ExpressionError(`unknown time zone ${timeZone}`);
  }
}

const DAY_MS = 86_400_000;

const dayOfYear = (date: Date): number => {
  const start = new Date(date);
  start.setUTCMonth(0, 1);
  return Math.round((date.getTime() - start.getTime()) / DAY_MS);
};

const PARTS: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: dayOfYear,
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDate: (date) => date.getUTCDate(),
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

const MILLISECOND = 1_000_000n;
const inWhole =
  (unit: bigint) =>
  ({ nanos }: Duration): number =>
    Number(nanos / unit);

export const CALENDAR: Readonly<Record<string, Implementation>> = {
  ...Object.fromEntries(
    Object.entries(PARTS).flatMap(([name, part]) => [
      [`timestamp.${name}(): int`, (time: Timestamp) => part(dateIn(time, 'UTC'))],
      [
        `timestamp.${name}(string): int`,
        (time: Timestamp, zone: string) => part(dateIn(time, zone)),
      ],
    ]),
  ),
  'duration.getHours(): int': inWhole(3_600_000n * MILLISECOND),
  'duration.getMinutes(): int': inWhole(60_000n * MILLISECOND),
  'duration.getSeconds(): int': inWhole(1_000n * MILLISECOND),
  'duration.getMilliseconds(): int': ({ nanos }: Duration) =>
    Number((nanos / MILLISECOND) % 1_000n),
};
