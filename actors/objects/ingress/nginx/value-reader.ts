// Reads the values of ingress-nginx's annotations and ConfigMap keys, and records which are invalid. Pure.

import { parseDurationMs, PLAIN_DURATION } from '../../../../runtime/index.ts';
import { formatCidr, parseAddress, parseCidr } from '../../../values/cidr.ts';
import { PATH_LIMIT } from '../http-routes.ts';
import { parseTemplate, unknownVariables, type Template } from './variables.ts';

export interface ValueReader {
  /** Undefined if the value is absent, empty or invalid. Line breaks count as spaces. */
  readonly text: <T>(name: string, parse: (value: string) => T | undefined) => T | undefined;
  /** The value as it was written. */
  readonly raw: (name: string) => string | undefined;
  readonly matching: (name: string, pattern: RegExp) => string | undefined;
  readonly flag: (name: string) => boolean | undefined;
  readonly count: (name: string) => number | undefined;
  readonly seconds: (name: string) => number | undefined;
  readonly list: (name: string) => readonly string[];
  readonly ranges: (name: string) => readonly string[];
  readonly template: (name: string, pattern?: RegExp) => Template | undefined;
  /** Marks a value as invalid, with a reason that follows its name. */
  readonly reject: (name: string, why: string) => undefined;
  /** The names that were asked for, whether or not they have a value. */
  readonly asked: ReadonlySet<string>;
  /** A message for each invalid value, by name. */
  readonly invalid: ReadonlyMap<string, string>;
}

const SHOWN_LIMIT = 200;
const BYTES: Readonly<Record<string, number>> = { '': 1, k: 1 << 10, m: 1 << 20, g: 1 << 30 };

export const HEADER_NAME = /^[\w-]{1,100}$/;

export function createValueReader(given: ReadonlyMap<string, string>): ValueReader {
  const asked = new Set<string>();
  const invalid = new Map<string, string>();
  const reject: ValueReader['reject'] = (name, why) => void invalid.set(name, `${name} ${why}`);
  const raw: ValueReader['raw'] = (name) => {
    asked.add(name);
    return given.get(name);
  };
  const text: ValueReader['text'] = (name, parse) => {
    const value = raw(name)?.trim().replace(/\s+/g, ' ') ?? '';
    if (value === '') return undefined;
    const parsed = /\p{Cc}/u.test(value) ? undefined : parse(value);
    if (parsed !== undefined || invalid.has(name)) return parsed;
    const unknown = unknownVariables(value).join(', ').slice(0, SHOWN_LIMIT);
    const shown = JSON.stringify(value.slice(0, SHOWN_LIMIT));
    return reject(name, `is invalid: ${shown}${unknown && ` has the unknown variable ${unknown}`}`);
  };
  // A list of separators only is invalid: an empty list would mean no restriction.
  const list: ValueReader['list'] = (name) =>
    text(name, (value) => (/[^\s,]/.test(value) ? itemsOf(value) : undefined)) ?? [];
  return {
    text,
    raw,
    reject,
    asked,
    invalid,
    list,
    matching: (name, pattern) => text(name, (value) => (pattern.test(value) ? value : undefined)),
    flag: (name) =>
      text(name, (value) =>
        /^(true|false|on|off|[tf01])$/i.test(value) ? /^(t|1|on)/i.test(value) : undefined,
      ),
    count: (name) => text(name, (value) => (/^\d{1,9}$/.test(value) ? Number(value) : undefined)),
    seconds: (name) =>
      text(name, (value) => {
        const ms = parseDurationMs(/^\d+$/.test(value) ? `${value}s` : value, PLAIN_DURATION);
        return ms === undefined ? undefined : ms / 1_000;
      }),
    ranges: (name) =>
      list(name).flatMap(
        (item) => rangeOf(item) ?? reject(name, `has the invalid range ${item}`) ?? [],
      ),
    template: (name, pattern = /^/) =>
      text(name, (value) =>
        value.length <= PATH_LIMIT && pattern.test(value) ? parseTemplate(value) : undefined,
      ),
  };
}

/** Commas, spaces and line breaks all separate the items of a list. */
export const itemsOf = (value: string): readonly string[] =>
  value.split(/[\s,]+/).filter((item) => item !== '');

/** The normalised CIDR for a range or a single address. */
function rangeOf(text: string): string | undefined {
  const range = parseCidr(text);
  return range === undefined ? parseAddress(text)?.toString() : formatCidr(range);
}

export function bytesOf(value: string): number | undefined {
  const [, digits, unit] = /^(\d{1,12})([kmg]?)i?b?$/i.exec(value) ?? [];
  return digits === undefined ? undefined : Number(digits) * BYTES[unit!.toLowerCase()]!;
}

/** The object without its undefined members. */
export const definedOnly = <T extends object>(
  members: T,
): { readonly [K in keyof T]?: Exclude<T[K], undefined> } =>
  Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)) as never;
