// Parses a command line that is still being typed, as far as possible.

import { flagsOf } from '../arguments.ts';
import { peerFlags, type Command } from '../command.ts';
import { leadingLength } from '../leading-flags.ts';
import type { FlagDefinition } from '../flags.ts';

export interface TypedLine {
  /** Undefined while the command's name is being typed. */
  readonly command: Command | undefined;
  /** Words that may be the beginning of a longer command name, such as `rollout`. */
  readonly names: readonly string[];
  readonly positionals: readonly string[];
  readonly values: ReadonlyMap<string, string>;
  /** The flag whose value is being typed. */
  readonly flag: string | undefined;
  /** The part of the current word before the cursor. */
  readonly current: string;
  /** The text before `current` in the same word, such as `--output=`. */
  readonly before: string;
  /** Whether the cursor is behind `--`, where the words belong to another program. */
  readonly isForeign: boolean;
}

type Flags = Readonly<Record<string, FlagDefinition>>;

/** The name of a flag that is given without its value. Undefined for other words. */
function openFlag(word: string, flags: Flags): string | undefined {
  if (word.startsWith('--')) {
    const name = word.slice(2);
    return Object.hasOwn(flags, name) && flags[name]!.value !== undefined ? name : undefined;
  }
  if (!/^-[a-zA-Z]+$/.test(word)) return undefined;
  return Object.keys(flags).find(
    (name) => flags[name]!.short === word.at(-1) && flags[name]!.value !== undefined,
  );
}

function findCommand(
  words: readonly string[],
  commands: readonly Command[],
): { readonly command: Command | undefined; readonly length: number } {
  for (const length of [2, 1]) {
    const name = words.slice(0, length).join(' ');
    const command =
      words.length < length
        ? undefined
        : commands.find((one) => one.name === name || one.aliases?.includes(name));
    if (command !== undefined) return { command, length };
  }
  return { command: undefined, length: 0 };
}

/** Parses all words up to the cursor. The last one is being typed and may be empty. */
export function readTyped(words: readonly string[], commands: readonly Command[]): TypedLine {
  const lead = leadingLength(words.slice(0, -1));
  const before = words.slice(lead, -1);
  const current = words.at(-1) ?? '';
  const { command, length } = findCommand(before, commands);
  const flags: Flags = command === undefined ? peerFlags : flagsOf(command);
  const positionals: string[] = [];
  const values = new Map<string, string>();
  let flag: string | undefined;
  let isForeign = false;
  for (const word of [...words.slice(0, lead), ...before.slice(length)].slice(
    0,
    words.length - 1,
  )) {
    const [, name, value] = /^--([a-z-]+)=(.*)$/s.exec(word) ?? [];
    if (flag !== undefined) {
      values.set(flag, word);
      flag = undefined;
    } else if (word === '--') isForeign = true;
    else if (name !== undefined) values.set(name, value ?? '');
    else if (!word.startsWith('-')) positionals.push(word);
    else flag = openFlag(word, flags);
  }
  const [, ownFlag, typed] = /^--([a-z-]+)=(.*)$/s.exec(current) ?? [];
  const isOwn = flag === undefined && ownFlag !== undefined && !isForeign;
  return {
    command,
    names: before.slice(0, length || undefined),
    positionals,
    values,
    isForeign,
    flag: isOwn ? ownFlag : flag,
    current: isOwn ? (typed ?? '') : current,
    before: isOwn ? `--${ownFlag}=` : '',
  };
}
