// The functions of alert templates: Go's built-in ones, and Prometheus' such as `humanize`.

import { isIP } from 'node:net';
import { userPattern } from '../../values/user-pattern.ts';
import { labelPattern, matchWork } from '../label-pattern.ts';
import { numberOf } from '../numbers.ts';
import type { QueryBudget } from '../query-budget.ts';
import { durationMs } from '../syntax/durations.ts';
import { sprintf, typeName, valueText, type TemplateValue } from './go-format.ts';

/** A template cannot be parsed or expanded. */
export class TemplateError extends Error {}

/** The longest text that a template or one of its functions may produce. */
export const OUTPUT_LIMIT = 8_192;

export interface TemplateContext {
  readonly budget: QueryBudget;
  readonly nowMs: number;
  readonly externalUrl: string;
}

interface TemplateFunction {
  /** The number of arguments; the least number if `isVariadic`. */
  readonly arity: number;
  readonly isVariadic?: true;
  readonly call: (args: readonly TemplateValue[], context: TemplateContext) => TemplateValue;
}

export function isTrue(value: TemplateValue): boolean {
  if (typeof value === 'object') return value.size > 0;
  return typeof value === 'number' ? value !== 0 : Boolean(value);
}

export function requireShort(length: number): void {
  if (length > OUTPUT_LIMIT) throw new TemplateError(`it exceeds ${OUTPUT_LIMIT} characters`);
}

function asText(value: TemplateValue | undefined): string {
  if (typeof value === 'string') return value;
  throw new TemplateError(`expected a string, got the ${typeName(value!)} ${valueText(value!)}`);
}

function asNumber(value: TemplateValue | undefined): number {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
  const text = valueText(value!);
  const number = numberOf(text.replace(/^([+-]?)0+(?=\d)/, '$1'));
  if (!Number.isNaN(number) || /^nan$/i.test(text)) return number;
  throw new TemplateError(`${JSON.stringify(text)} is not a number`);
}

const short = (value: number): string => sprintf('%.4g', [value]);

function scaled(value: number, base: number, prefixes: readonly string[]): string {
  let rest = value;
  let prefix = '';
  for (const next of prefixes) {
    if (!Number.isFinite(rest) || Math.abs(rest) < base) break;
    rest /= base;
    prefix = next;
  }
  return short(rest) + prefix;
}

function humanize(value: number): string {
  if (value === 0 || !(Math.abs(value) < 1)) return scaled(value, 1_000, 'kMGTPEZY'.split(''));
  let rest = value;
  let prefix = '';
  for (const next of 'munpfazy') {
    if (Math.abs(rest) >= 1) break;
    rest *= 1_000;
    prefix = next;
  }
  return short(rest) + prefix;
}

function humanizeDuration(seconds: number): string {
  if (!Number.isFinite(seconds)) return short(seconds);
  const size = Math.abs(seconds);
  if (size < 60) return `${humanize(seconds)}s`;
  const parts = [
    `${Math.floor(size / 86_400)}d`,
    `${Math.floor(size / 3_600) % 24}h`,
    `${Math.floor(size / 60) % 60}m`,
    `${Math.floor(size) % 60}s`,
  ];
  const first = parts.findIndex((part) => !part.startsWith('0'));
  return (seconds < 0 ? '-' : '') + parts.slice(first).join(' ');
}

/** Go's times count nanoseconds in 64 bits. */
const TIME_LIMIT_SECONDS = 2 ** 63 / 1e9;

function humanizeTimestamp(seconds: number): string {
  if (!Number.isFinite(seconds)) return short(seconds);
  if (Math.abs(seconds) > TIME_LIMIT_SECONDS) throw new TemplateError(`${seconds} is not a time`);
  const text = new Date(Math.trunc((seconds * 1e9) / 1e6)).toISOString();
  return `${text.replace('T', ' ').replace(/\.?0*Z$/, '')} +0000 UTC`;
}

function parseDuration(text: string): number {
  const ms = text === '0' ? 0 : durationMs(text.replace(/^-/, ''));
  if (ms === undefined) throw new TemplateError(`${JSON.stringify(text)} is not a duration`);
  return (text.startsWith('-') ? -ms : ms) / 1_000;
}

function splitPort(text: string): readonly [host: string, port: string] {
  const [, host, port] = /^\[(.*)\]:([^:]*)$/.exec(text) ?? /^([^:]*):([^:]*)$/.exec(text) ?? [];
  return [host ?? text, port ?? ''];
}

function stripDomain(text: string): string {
  const [host, port] = splitPort(text);
  return isIP(host) === 0 ? host.split('.')[0]! + (port === '' ? '' : `:${port}`) : text;
}

const queryEscape = (text: string): string =>
  new URLSearchParams({ q: text })
    .toString()
    .slice(2)
    .replaceAll('*', '%2A')
    .replaceAll('%7E', '~');

/** Compiles a pattern, and charges the budget for `passes` searches of the text. */
function patternFor(source: string, text: string, passes: number, budget: QueryBudget) {
  const { instructions } = labelPattern(source, 'in a template', budget);
  budget.charge(matchWork(instructions * text.length * passes));
  const pattern = userPattern(source);
  if (!pattern.ok) throw new TemplateError(pattern.problem);
  return pattern;
}

function replaceAll(args: readonly TemplateValue[], { budget }: TemplateContext): string {
  const [source = '', replacement = '', text = ''] = args.map(asText);
  // Each match may search the rest of the text.
  const pattern = patternFor(source, text, Math.ceil(text.length / 16), budget);
  let result = '';
  let from: number | undefined;
  for (const { text: found, end, group } of pattern.findings(text)) {
    // Go ignores an empty match that directly follows a match.
    if (end === from) continue;
    result += text.slice(from ?? 0, end - found.length);
    let length = result.length;
    budget.charge(replacement.length);
    result += replacement.replaceAll(
      /\$(?:\$|(\w+)|\{(\w+)\})/g,
      (_all, a?: string, b?: string) => {
        const part = (a ?? b) === undefined ? '$' : group((a ?? b)!);
        requireShort((length += part.length));
        return part;
      },
    );
    requireShort(result.length);
    from = end;
  }
  return result + text.slice(from ?? 0);
}

/** Negative if `a` is less, zero if equal; NaN if either is NaN. Unlike Go, it compares integers with floats. */
function compare(a: TemplateValue, b: TemplateValue): number {
  const [left, right] = [a, b].map((one) => (typeof one === 'bigint' ? Number(one) : one));
  if (typeof left !== typeof right || typeof left === 'object') {
    throw new TemplateError(`cannot compare a ${typeName(a)} with a ${typeName(b)}`);
  }
  if (left === right) return 0;
  if (typeof left === 'string') return left < (right as string) ? -1 : 1;
  return Math.sign(Number(left) - Number(right));
}

export function fieldOf(value: TemplateValue, name: string): TemplateValue {
  if (typeof value === 'object') return value.get(name) ?? '';
  throw new TemplateError(`a ${typeName(value)} has no field ${name}`);
}

/** Go puts a space between operands if neither is a string. */
const print = (args: readonly TemplateValue[]): string =>
  args
    .map((value, at) => {
      const isSpaced = at > 0 && typeof value !== 'string' && typeof args[at - 1] !== 'string';
      return (isSpaced ? ' ' : '') + valueText(value);
    })
    .join('');

const exactly = (arity: number, call: TemplateFunction['call']): TemplateFunction => ({
  arity,
  call,
});
const atLeast = (arity: number, call: TemplateFunction['call']): TemplateFunction => ({
  arity,
  call,
  isVariadic: true,
});
const ofNumber = (format: (value: number) => string): TemplateFunction =>
  exactly(1, ([value]) => format(asNumber(value)));
const ofText = (change: (text: string) => TemplateValue): TemplateFunction =>
  exactly(1, ([text]) => change(asText(text)));
const comparison = (holds: (order: number) => boolean): TemplateFunction =>
  exactly(2, ([a, b]) => holds(compare(a!, b!)));

export const TEMPLATE_FUNCTIONS: ReadonlyMap<string, TemplateFunction> = new Map(
  Object.entries({
    and: atLeast(1, (args) => args.find((one) => !isTrue(one)) ?? args.at(-1)!),
    or: atLeast(1, (args) => args.find(isTrue) ?? args.at(-1)!),
    not: exactly(1, ([value]) => !isTrue(value!)),
    eq: atLeast(2, ([first, ...others]) => others.some((one) => compare(first!, one) === 0)),
    ne: comparison((order) => order !== 0),
    lt: comparison((order) => order < 0),
    le: comparison((order) => order <= 0),
    gt: comparison((order) => !(order <= 0)),
    ge: comparison((order) => !(order < 0)),
    len: exactly(1, ([value]) =>
      BigInt(typeof value === 'object' ? value.size : Buffer.byteLength(asText(value))),
    ),
    index: exactly(2, ([map, key]) => fieldOf(map!, asText(key))),
    print: atLeast(0, print),
    println: atLeast(0, (args) => `${args.map(valueText).join(' ')}\n`),
    printf: atLeast(1, ([format, ...values]) => sprintf(asText(format), values)),
    urlquery: atLeast(0, (args) => queryEscape(print(args))),
    urlQueryEscape: ofText(queryEscape),
    humanize: ofNumber(humanize),
    humanize1024: ofNumber((value) =>
      scaled(value, 1_024, ['ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei', 'Zi', 'Yi']),
    ),
    humanizeDuration: ofNumber(humanizeDuration),
    humanizePercentage: ofNumber((value) => `${short(value * 100)}%`),
    humanizeTimestamp: ofNumber(humanizeTimestamp),
    parseDuration: ofText(parseDuration),
    title: ofText((text) =>
      text.replaceAll(/[\p{L}\p{N}_]+(?:['.:][\p{L}\p{N}_]+)*/gu, (word) =>
        word.replace(/\p{L}/u, (letter) => letter.toUpperCase()),
      ),
    ),
    toUpper: ofText((text) => text.toUpperCase()),
    toLower: ofText((text) => text.toLowerCase()),
    safeHtml: ofText((text) => text),
    stripPort: ofText((text) => splitPort(text)[0]),
    stripDomain: ofText(stripDomain),
    match: exactly(2, ([source, text], { budget }) => {
      const subject = asText(text);
      return patternFor(asText(source), subject, 1, budget).groups(subject) !== undefined;
    }),
    reReplaceAll: exactly(3, replaceAll),
    now: exactly(0, (_args, { nowMs }) => nowMs / 1_000),
    externalURL: exactly(0, (_args, { externalUrl }) => externalUrl),
  }),
);
