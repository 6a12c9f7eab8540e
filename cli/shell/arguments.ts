// Parses a command line by a command's flags; errors are one sentence.

import { closestTo } from '../../actors/index.ts';
import type { Arguments, FlagDefinitions } from './flags.ts';
import { parseArgs } from 'node:util';
import { peerFlags, type Command } from './command.ts';
import { wrongUsage } from './failure.ts';

type CommandSyntax = Omit<Command, 'run'>;

const helpFlag: FlagDefinitions = { help: { short: 'h', help: 'show this help' } };

/** All flags that a command accepts. */
export const flagsOf = (command: CommandSyntax): FlagDefinitions => ({
  ...(command.asksPeer ? peerFlags : {}),
  // A command may have a --zone of its own.
  ...command.flags,
  ...helpFlag,
});

/** A flag as parseArgs returns it. */
type OptionToken = Extract<
  NonNullable<ReturnType<typeof parseArgs>['tokens']>[number],
  { kind: 'option' }
>;

const TRUE_OR_FALSE = /^--([a-z-]+)=(true|false)$/;

const withoutAlias = (arg: string, flags: FlagDefinitions): string =>
  arg.replace(/^--([a-z-]+)(?==|$)/, (given, alias: string) => {
    const name = Object.keys(flags).find((one) => flags[one]!.aliases?.includes(alias));
    return name === undefined ? given : `--${name}`;
  });

/** Converts aliases, and kubectl's notations `--wait=false` and `-o=json`, to what parseArgs knows. */
function normalise(
  argv: readonly string[],
  flags: FlagDefinitions,
): { readonly words: string[]; readonly switches: Map<string, boolean> } {
  const switches = new Map<string, boolean>();
  const retained: string[] = [];
  const valueShorts = new Set(
    Object.values(flags).flatMap(({ short, value }) => (short && value ? [short] : [])),
  );
  const end = argv.indexOf('--');
  for (const [index, given] of argv.entries()) {
    const isAfterEnd = end >= 0 && index >= end;
    const arg = isAfterEnd ? given : withoutAlias(given, flags);
    const [, name, state] = TRUE_OR_FALSE.exec(arg) ?? [];
    if (!isAfterEnd && name !== undefined && flags[name]?.value === undefined && flags[name]) {
      switches.set(name, state === 'true');
    } else if (!isAfterEnd && /^-[a-zA-Z]=/.test(arg) && valueShorts.has(arg[1]!)) {
      retained.push(arg.slice(0, 2) + arg.slice(3));
    } else retained.push(arg);
  }
  return { words: retained, switches };
}

/** Throws a usage error for an unknown flag, a missing value, or a value where there must be none. */
function checkFlag(command: CommandSyntax, flags: FlagDefinitions, token: OptionToken): void {
  const { name, rawName, value, inlineValue } = token;
  const of = `of \`skein ${command.name}\``;
  const flag = flags[name];
  if (flag === undefined) {
    const meant = closestTo(name, Object.keys(flags), String);
    const hint = meant === undefined ? '' : ` Did you mean --${meant}?`;
    throw wrongUsage(`\`skein ${command.name}\` has no flag ${rawName}.${hint}`);
  }
  if (flag.value === undefined) {
    if (value === undefined) return;
    throw wrongUsage(`The flag --${name} ${of} takes no value.`);
  }
  // The next word may be another flag instead of a value.
  const isDashed = inlineValue === false && value.length > 1 && value.startsWith('-');
  if (value !== undefined && !isDashed) return;
  const remedy = isDashed ? `; write --${name}=VALUE if it begins with a dash` : '';
  throw wrongUsage(`The flag --${name} ${of} needs a value${remedy}.`);
}

function parse(command: CommandSyntax, flags: FlagDefinitions, argv: readonly string[]) {
  const options = Object.fromEntries(
    Object.entries(flags).map(([name, { short, value }]) => [
      name,
      {
        type: value === undefined ? ('boolean' as const) : ('string' as const),
        multiple: true,
        ...(short === undefined ? {} : { short }),
      },
    ]),
  );
  // Not strict, because the errors of strict parsing could only be distinguished by their messages.
  const parsed = parseArgs({
    args: [...argv],
    options,
    allowPositionals: true,
    tokens: true,
    strict: false,
  });
  for (const token of parsed.tokens) {
    if (token.kind === 'option') checkFlag(command, flags, token);
  }
  return parsed;
}

/** Throws a usage error for unknown flags, missing values and values of switches. */
export function parseArguments(command: CommandSyntax, given: readonly string[]): Arguments {
  const flags = flagsOf(command);
  const { words, switches } = normalise(given, flags);
  const { values, positionals, tokens } = parse(command, flags, words);
  const all = values as Readonly<Record<string, readonly (string | boolean)[] | undefined>>;
  const end = tokens.find(({ kind }) => kind === 'option-terminator');
  const isAfterEnd = (index: number): boolean => end !== undefined && index > end.index;
  const behind = tokens.filter((token) => token.kind === 'positional' && isAfterEnd(token.index));
  const texts = (name: string): readonly string[] => (all[name] ?? []).map(String);
  for (const [name, { repeatable, value }] of Object.entries(flags)) {
    if (value !== undefined && repeatable !== true && texts(name).length > 1) {
      throw wrongUsage(
        `--${name} was given ${texts(name).length} times: ${texts(name).join(', ')}. Give it once.`,
      );
    }
  }
  return {
    positionals: positionals.slice(0, positionals.length - behind.length),
    rest: behind.map((token) => ('value' in token ? String(token.value) : '')),
    texts,
    text: (name) => texts(name).at(-1),
    isSet: (name) => switches.get(name) ?? (all[name] === undefined ? undefined : true),
    count: (name) => {
      const text = texts(name).at(-1);
      if (text === undefined) return undefined;
      if (!/^\d{1,9}$/.test(text)) {
        throw wrongUsage(`--${name} must be a whole number, not ${JSON.stringify(text)}.`);
      }
      return Number(text);
    },
  };
}
