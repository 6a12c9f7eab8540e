// The string formats that a schema may require, as Kubernetes interprets them.

import { GO_DURATION, parseDurationNs } from '../../../runtime/index.ts';
import { parseCidr } from '../../values/cidr.ts';
import { isIpAddress, isOldIpAddress } from '../../values/ip-addresses.ts';

const by =
  (pattern: RegExp) =>
  (text: string): boolean =>
    pattern.test(text);

const isDate = (text: string): boolean => {
  const date = /^\d{4}-\d\d-\d\d$/.test(text) ? new Date(`${text}T00:00:00Z`) : undefined;
  return (
    date !== undefined && date.getTime() === date.getTime() && date.toISOString().startsWith(text)
  );
};

const TIME = /^([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?(z|[+-]\d\d:\d\d)$/i;

function isDateTime(text: string): boolean {
  const [date, time = ''] = text.split(/t/i);
  return isDate(date!) && TIME.test(time);
}

const UNITS =
  /^(ns|nano.*|us|µs|micro.*|ms|milli.*|s|sec.*|m|min.*|h|hr|hour.*|d|day.*|w|wk|week.*)$/i;

/** The maximum length of a duration string. Parsing is slow for long strings, and no real duration is longer. */
const DURATION_LENGTH_LIMIT = 1_000;

/** Accepts Go durations, such as `1h30m`, and integers with longer unit names, such as `2 days`. */
const isDuration = (text: string): boolean =>
  text.length <= DURATION_LENGTH_LIMIT &&
  (parseDurationNs(text, GO_DURATION) !== undefined ||
    [...text.matchAll(/\d+\s*([A-Za-zµ]+)/g)].some(([, unit]) => UNITS.test(unit!)));

const LABEL = /^[a-zA-Z0-9\p{S}\p{L}]([a-zA-Z0-9\-\p{S}\p{L}]{0,61}[a-zA-Z0-9\p{S}\p{L}])?$/u;
const BARE_LABEL = /^[a-zA-Z0-9\p{S}\p{L}]-?[a-zA-Z0-9\p{S}\p{L}]{0,62}$/u;
const TOP_LABEL = /^[a-zA-Z\p{L}]{2,63}$/u;

function isHostname(text: string): boolean {
  const labels = text.split('.');
  if (Buffer.byteLength(text) > 255) return false;
  if (labels.some((label) => Buffer.byteLength(label) > 63)) return false;
  return labels.length === 1
    ? BARE_LABEL.test(text)
    : labels.slice(0, -1).every((label) => LABEL.test(label)) && TOP_LABEL.test(labels.at(-1)!);
}

// oxlint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u001f\u007f]/;

/** Accepts a path, or a URL with a scheme. */
const isUri = (text: string): boolean =>
  !CONTROL.test(text) &&
  (text.startsWith('/') ||
    (/^[a-z][a-z0-9+.-]*:./i.test(text) && (!text.includes('://') || URL.canParse(text))));

const isIsbn10 = (text: string): boolean => {
  const digits = text.replaceAll(/[\s-]+/g, '');
  if (!/^\d{9}[\dX]$/.test(digits)) return false;
  const sum = digits
    .split('')
    .reduce((all, d, i) => all + (i + 1) * (d === 'X' ? 10 : Number(d)), 0);
  return sum % 11 === 0;
};

const isIsbn13 = (text: string): boolean => {
  const digits = text.replaceAll(/[\s-]+/g, '');
  if (!/^\d{13}$/.test(digits)) return false;
  return (
    digits.split('').reduce((all, d, i) => all + Number(d) * (i % 2 === 0 ? 1 : 3), 0) % 10 === 0
  );
};

const CARD =
  /^(?:4\d{12}(?:\d{3})?|5[1-5]\d{14}|6(?:011|5\d\d)\d{12}|3[47]\d{13}|3(?:0[0-5]|[68]\d)\d{11}|(?:2131|1800|35\d{3})\d{11})$/;

function isCard(text: string): boolean {
  const digits = text.replaceAll(/\D+/g, '');
  if (!CARD.test(digits)) return false;
  const sum = digits
    .split('')
    .toReversed()
    .reduce((all, digit, i) => {
      const value = Number(digit) * (i % 2 === 0 ? 1 : 2);
      return all + (value > 9 ? value - 9 : value);
    }, 0);
  return sum % 10 === 0;
}

const LEVEL = String.raw`\s*(0|[1-9]\d?|1\d\d?|2[0-4]\d|25[0-5])\s*`;

/** The format checks, by name without hyphens, since `date-time` and `datetime` are the same. */
const FORMATS: ReadonlyMap<string, (text: string) => boolean> = new Map([
  ['bsonobjectid', by(/^[0-9a-f]{24}$/i)],
  ['uri', isUri],
  ['email', by(/^([^<>]*<[^\s@<>]+@[^\s@<>]+>|[^\s@<>]+@[^\s@<>]+)$/)],
  ['hostname', isHostname],
  ['ipv4', (text) => text.includes('.') && isOldIpAddress(text)],
  ['ipv6', (text) => text.includes(':') && isIpAddress(text)],
  ['cidr', (text) => parseCidr(text) !== undefined],
  [
    'mac',
    by(
      /^([0-9a-f]{2}([:-])([0-9a-f]{2}\2){4}(([0-9a-f]{2}\2){2}|([0-9a-f]{2}\2){14})?[0-9a-f]{2}|([0-9a-f]{4}\.){2,3}[0-9a-f]{4})$/i,
    ),
  ],
  ['uuid', by(/^[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}$/i)],
  ['uuid3', by(/^[0-9a-f]{8}-?[0-9a-f]{4}-?3[0-9a-f]{3}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i)],
  ['uuid4', by(/^[0-9a-f]{8}-?[0-9a-f]{4}-?4[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$/i)],
  ['uuid5', by(/^[0-9a-f]{8}-?[0-9a-f]{4}-?5[0-9a-f]{3}-?[89ab][0-9a-f]{3}-?[0-9a-f]{12}$/i)],
  ['isbn', (text) => isIsbn10(text) || isIsbn13(text)],
  ['isbn10', isIsbn10],
  ['isbn13', isIsbn13],
  ['creditcard', isCard],
  ['ssn', by(/^\d{3}[- ]\d{2}[- ]\d{4}$/)],
  ['hexcolor', by(/^#?([0-9a-f]{3}|[0-9a-f]{6})$/i)],
  ['rgbcolor', by(new RegExp(String.raw`^rgb\(${LEVEL},${LEVEL},${LEVEL}\)$`))],
  ['byte', (text) => text !== '' && text.length % 4 === 0 && /^[A-Za-z0-9+/]+={0,2}$/.test(text)],
  ['password', () => true],
  ['date', isDate],
  ['duration', isDuration],
  ['datetime', isDateTime],
  ['k8sshortname', by(/^(?=.{1,63}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?$/)],
  [
    'k8slongname',
    by(/^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/),
  ],
]);

const NUMBER_FORMATS: Readonly<Record<string, readonly string[]>> = {
  integer: ['int32', 'int64'],
  number: ['float', 'double'],
};

/** Whether the format applies to values of this type. Formats that do not apply are ignored. */
export const isKnownFormat = (type: string, format: string): boolean =>
  type === '' || type === 'string'
    ? FORMATS.has(format.replaceAll('-', ''))
    : NUMBER_FORMATS[type]?.includes(format) === true;

/** Whether the string has the format. A format without a check accepts every string. */
export const fitsFormat = (text: string, format: string): boolean =>
  FORMATS.get(format.replaceAll('-', ''))?.(text) ?? true;
