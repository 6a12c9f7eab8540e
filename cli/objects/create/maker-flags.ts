// `skein create KIND NAME`: creates an object from a few flags, the same one that kubectl would create.

import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import type { WriteOptions } from '../write-flags.ts';
import { writeFlags, writeOptionsOf, makeObject } from '../write-flags.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { fullName, type Resource } from '../../client/resources.ts';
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
  throw wrongUsage(`\`skein ${command}\` needs --${flag}.`, command);
}

/** The values of a flag that can be repeated and can contain lists: `--verb get,list --verb watch`. */
export const listed = (args: Arguments, flag: string): readonly string[] =>
  args.texts(flag).flatMap((text) => text.split(',').filter((part) => part !== ''));

/** Splits `a=b`. Throws a usage error. */
export function pairOf(text: string, flag: string, command: string): readonly [string, string] {
  const at = text.indexOf('=');
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)];
  throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not KEY=VALUE.`, command);
}

/** Parses `a=b,c=d` into fields. Undefined if the flag is missing. */
export function pairsOf({ args, command }: Pick<Order, 'args' | 'command'>, flag: string) {
  const pairs = listed(args, flag).map((text) => pairOf(text, flag, command));
  return pairs.length === 0 ? undefined : Object.fromEntries(pairs);
}

/** A port as a number, or a percentage or a name as text. */
export const numberOrText = (text: string): number | string =>
  /^\d+$/.test(text) ? Number(text) : text;

/** Parses a port number. Throws a usage error if the number is out of range. */
export function portOf(text: string, flag: string, command: string): number {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0;
  if (port >= 1 && port <= 65_535) return port;
  throw wrongUsage(`--${flag} ${JSON.stringify(text)} is not a port from 1 to 65535.`, command);
}

/**
 * A stub resource with just enough to print the kind's name, because a dry run without a peer has no discovery data.
 */
function unservedKind({ apiVersion = '', kind = '' }: ApiObject): Resource {
  const [version = '', group = ''] = apiVersion.split('/').toReversed();
  const singular = kind.toLowerCase();
  const nothing = { shortNames: [], categories: [], verbs: [], plural: singular };
  return { ...nothing, group, version, kind, singular, namespaced: true };
}

/** Creates an object that was built from flags. Throws the API's error. */
export async function makeBuilt(
  invocation: Invocation,
  built: readonly ApiObject[],
  writeOptions: WriteOptions = writeOptionsOf(invocation),
  done?: string,
): Promise<void> {
  for (const object of built) {
    if (writeOptions.dryRun === 'client') {
      await makeObject(invocation, writeOptions, { resource: unservedKind(object), object }, done);
      continue;
    }
    const resources = await (await invocation.session()).resources();
    const resource = resources.ofKind(object.apiVersion ?? '', object.kind ?? '');
    if (resource === undefined) {
      const name = fullName(unservedKind(object), object.metadata?.name ?? '');
      throw refused(
        `Cannot create ${name}: this peer does not serve ${object.apiVersion} ${object.kind}.`,
      );
    }
    await makeObject(invocation, writeOptions, { resource, object }, done);
  }
}

/** The namespace only becomes part of the object if a flag names it. */
export const namespaceOf = ({ args }: Pick<Order, 'args'>): Fields =>
  givenFields({ namespace: args.text('namespace') });

function wordsOf({ args, command }: Invocation, { types }: Maker): readonly [string, string] {
  const positionals = args.positionals;
  if (types === undefined) {
    if (positionals.length === 1) return ['', positionals[0]!];
    throw wrongUsage(`Specify one NAME, not ${positionals.length}.`, command.name);
  }
  const [type = '', name] = positionals;
  if (!types.includes(type)) {
    const what =
      type === '' ? 'Specify a type' : `Unknown type ${JSON.stringify(type)}. Use one of`;
    throw wrongUsage(`${what}: ${types.join(', ')}.`.replace('of:', 'of'), command.name);
  }
  if (name !== undefined && positionals.length === 2) return [type, name];
  throw wrongUsage(`Specify one NAME after ${type}, not ${positionals.length - 1}.`, command.name);
}

/** Makes the `create` command for one kind. */
export function createCommandOf(maker: Maker): Command {
  const { kind, aliases = [], types, namespaced = true } = maker;
  const choice = types === undefined ? '' : `${types.join('|')} `;
  return {
    name: `create ${kind}`,
    aliases: aliases.map((alias) => `create ${alias}`),
    summary: maker.summary,
    usage: `${choice}NAME${maker.usage === undefined ? '' : ` ${maker.usage}`}`,
    flags: { ...maker.flags, ...(namespaced ? namespaceFlag : {}), ...writeFlags },
    asksPeer: true,
    examples: maker.examples,
    run: async (invocation) => {
      const [type, name] = wordsOf(invocation, maker);
      const command = invocation.command.name;
      const { args } = invocation;
      const object = await maker.make({ command, name, args, invocation }, type);
      const metadata = { ...namespaceOf({ args }), ...object.metadata, name };
      await makeBuilt(invocation, [{ ...object, metadata }]);
    },
  };
}
