// Reads the schedule of a CronJob: five cron fields, a word such as @daily, or @every with a duration.
//
// It accepts what Kubernetes accepts, and refuses the rest with Kubernetes' messages. Existing libraries refuse `15/3`.

import { GO_DURATION, parseDurationMs } from '../../../runtime/index.ts';

export interface CronFields {
  readonly minutes: ReadonlySet<number>;
  readonly hours: ReadonlySet<number>;
  readonly days: ReadonlySet<number>;
  /** January is 1. */
  readonly months: ReadonlySet<number>;
  /** Sunday is 0. */
  readonly weekdays: ReadonlySet<number>;
  /** Whether a match of either day of month or weekday is enough, which is the case if both fields are restricted. */
  readonly isEitherDay: boolean;
  /** Whether the schedule names times of day, rather than an interval such as every five minutes or every hour. */
  readonly isFixedTime: boolean;
}

export type CronSchedule = CronFields | { readonly everyMs: number };

interface Field {
  readonly least: number;
  readonly most: number;
  readonly names?: readonly string[];
}

/** The values that a cron field, or one part of a field, allows. */
interface Allowed {
  readonly values: ReadonlySet<number>;
  /** Whether the field contains `*` or `?` without a step. */
  readonly isAny: boolean;
}

const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const DAYS = 'sun mon tue wed thu fri sat'.split(' ');

const FIELDS: readonly Field[] = [
  { least: 0, most: 59 },
  { least: 0, most: 23 },
  { least: 1, most: 31 },
  { least: 1, most: 12, names: MONTHS },
  { least: 0, most: 6, names: DAYS },
];

const WORDS: ReadonlyMap<string, string> = new Map([
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
  ['@monthly', '0 0 1 * *'],
  ['@weekly', '0 0 * * 0'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@hourly', '0 * * * *'],
]);
/** Longer schedules are refused unread. */
const LENGTH_LIMIT = 1_024;

/** Parses a cron schedule. Returns an error message as a string if the schedule is invalid. */
export function parseCronSchedule(schedule: string): CronSchedule | string {
  if (schedule.length > LENGTH_LIMIT) return `must be no more than ${LENGTH_LIMIT} characters`;
  if (schedule.includes('TZ')) {
    return 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead';
  }
  if (schedule.startsWith('@')) return wordMeaning(schedule);
  const texts = schedule.split(/\s+/).filter((text) => text !== '');
  if (texts.length !== FIELDS.length) {
    return `expected exactly 5 fields, found ${texts.length}: [${texts.join(' ')}]`;
  }
  const fields: Allowed[] = [];
  for (const [i, text] of texts.entries()) {
    const allowed = parseField(text, FIELDS[i]!);
    if (typeof allowed === 'string') return allowed;
    fields.push(allowed);
  }
  const [minutes, hours, days, months, weekdays] = fields as [
    Allowed,
    Allowed,
    Allowed,
    Allowed,
    Allowed,
  ];
  return {
    minutes: minutes.values,
    hours: hours.values,
    days: days.values,
    months: months.values,
    weekdays: weekdays.values,
    isEitherDay: !days.isAny && !weekdays.isAny,
    isFixedTime: hours.values.size < 24 && !texts.slice(0, 2).some((text) => /^[*?]/.test(text)),
  };
}

function wordMeaning(schedule: string): CronSchedule | string {
  const fields = WORDS.get(schedule);
  if (fields !== undefined) return parseCronSchedule(fields);
  const duration = /^@every (.*)$/.exec(schedule)?.[1];
  if (duration === undefined) return `unrecognized descriptor: ${schedule}`;
  const ms = parseDurationMs(duration, GO_DURATION);
  if (ms === undefined) {
    return `failed to parse duration ${schedule}: time: invalid duration ${JSON.stringify(duration)}`;
  }
  return { everyMs: Math.max(1_000, Math.floor(ms / 1_000) * 1_000) };
}

function parseField(text: string, field: Field): Allowed | string {
  const values = new Set<number>();
  let isAny = false;
  for (const part of text.split(',').filter((one) => one !== '')) {
    const allowed = parsePart(part, field);
    if (typeof allowed === 'string') return allowed;
    for (const value of allowed.values) values.add(value);
    isAny ||= allowed.isAny;
  }
  return { values, isAny };
}

/** Reads one part of a field: `*`, `?`, `5`, `1-5`, `mon-fri`, each perhaps with a step. */
function parsePart(part: string, field: Field): Allowed | string {
  const [range = '', step, ...moreSteps] = part.split('/');
  const [from = '', to, ...moreEnds] = range.split('-');
  if (moreSteps.length > 0) return `too many slashes: ${part}`;
  const isAny = from === '*' || from === '?';
  if (moreEnds.length > 0 && !isAny) return `too many hyphens: ${part}`;
  const every = step === undefined ? 1 : numberOf(step, {});
  if (typeof every === 'string') return every;
  if (every === 0) return `step of range should be a positive number: ${part}`;
  if (isAny) return { values: steps(field.least, field.most, every), isAny: every === 1 };
  const first = numberOf(from, field);
  if (typeof first === 'string') return first;
  const last = to === undefined ? (step === undefined ? first : field.most) : numberOf(to, field);
  if (typeof last === 'string') return last;
  if (first < field.least) {
    return `beginning of range (${first}) below minimum (${field.least}): ${part}`;
  }
  if (last > field.most) return `end of range (${last}) above maximum (${field.most}): ${part}`;
  if (first > last) return `beginning of range (${first}) beyond end of range (${last}): ${part}`;
  return { values: steps(first, last, every), isAny: false };
}

function steps(first: number, last: number, every: number): ReadonlySet<number> {
  const values = new Set<number>();
  for (let value = first; value <= last; value += every) values.add(value);
  return values;
}

/** The number that a text or a name stands for, or an error text. */
function numberOf(text: string, { names, least = 0 }: Partial<Field>): number | string {
  const named = names?.indexOf(text.toLowerCase()) ?? -1;
  if (named >= 0) return named + least;
  if (/^-\d+$/.test(text)) return `negative number (${text}) not allowed: ${text}`;
  return /^\+?\d{1,18}$/.test(text)
    ? Number(text)
    : `failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`;
}
