// What the makers of `skein create KIND NAME` share: their type, and the parsers of their flags.

import type { Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Arguments, FlagDefinitions } from '../../shell/flags.ts';

export type Fields = Readonly<Record<string, unknown>>;

/** The arguments for building an object. */
export interface Order {
  readonly command: string;
  readonly name: string;
  readonly args: Arguments;
  readonly invocation: Invocation;
}

export interface Maker {
  /** The command for the kind `deployment` is `create deployment`. */
  readonly kind: string;
  readonly aliases?: readonly string[];
  readonly summary: string;
  readonly usage?: string;
  /** Words before the name, such as a type, of which one must be given. */
  readonly types?: readonly string[];
  readonly namespaced?: false;
  readonly flags?: FlagDefinitions;
  readonly examples: readonly string[];
  readonly make: (order: Order, type: string) => (ApiObject & Fields) | Promise<ApiObject & Fields>;
}

/** Removes fields without a value. */
export const givenFields = (fields: Fields): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));

/** The value of a required flag. Throws a usage error if the flag is missing. */
export function neededText(
  { args, command }: Pick<Order, 'args' | 'command'>,
  flag: string,
): string {
  const text = args.text(flag);
  if (text !== undefined && text !== '') return text;
  throw wrongUsage(`\`skein ${command}\` needs --${flag}.`);
}

/** The values of a flag that can be repeated and can contain lists: `--verb get,list --verb watch`. */
export const listed = (args: Arguments, flag: string): readonly string[] =>
  args.texts(flag).flatMap((text) => text.split(',').filter((part) => part !== ''));

/** Splits `a=b`. Throws a usage error. */
export function pairOf(text: string, flag: string): readonly [string, string] {
  const at = text.indexOf('=');
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)];
  throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not KEY=VALUE.`);
}

/** Parses `a=b,c=d` into fields. Undefined if the flag is missing. */
export function pairsOf({ args }: Pick<Order, 'args' | 'command'>, flag: string) {
  const pairs = listed(args, flag).map((text) => pairOf(text, flag));
  return pairs.length === 0 ? undefined : Object.fromEntries(pairs);
}

/** A port as a number, or a percentage or a name as text. */
export const numberOrText = (text: string): number | string =>
  /^\d+$/.test(text) ? Number(text) : text;

/** Parses a port number. Throws a usage error if the number is out of range. */
export function portOf(text: string, flag: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not a port from 1 to 65535.`);
}

/** The namespace only becomes part of the object if a flag names it. */
export const namespaceOf = ({ args }: Pick<Order, 'args'>): Fields =>
  givenFields({ namespace: args.text('namespace') });
