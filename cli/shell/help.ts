// Formats the help of the program and of each command.

import { flagsOf } from './arguments.ts';
import type { FlagDefinition } from './flags.ts';
import { peerFlags, type Command } from './command.ts';

/** Commands in the order of the help, grouped under titles. */
export type CommandGroups = readonly (readonly [title: string, commands: readonly Command[]])[];

const pad = (text: string, width: number): string =>
  text.length >= width ? `${text}\n${' '.repeat(width + 2)}` : text.padEnd(width);

function flagLabel(name: string, { short, value }: FlagDefinition): string {
  const dash = short === undefined ? '    ' : `-${short}, `;
  return `${dash}--${name}${value === undefined ? '' : ` ${value}`}`;
}

const LABEL_WIDTH_LIMIT = 34;

function rows(pairs: readonly (readonly [string, string])[]): string {
  const width = Math.min(LABEL_WIDTH_LIMIT, Math.max(...pairs.map(([label]) => label.length)) + 2);
  return pairs.map(([label, help]) => `  ${pad(label, width)}${help}\n`).join('');
}

const flagRows = (command: Command, asking: boolean): string => {
  const shown = Object.entries(flagsOf(command)).filter(
    ([name, flag]) => flag.hidden !== true && (peerFlags[name] === flag) === asking,
  );
  return rows(
    shown.map(([name, flag]) => [
      flagLabel(name, flag),
      flag.repeatable === true ? `${flag.help} (repeatable)` : flag.help,
    ]),
  );
};

/** The text of `skein COMMAND --help`. */
export function commandHelp(command: Command): string {
  const examples = (command.examples ?? []).map((line) => `  ${line}\n`).join('');
  return [
    `${command.summary}\n`,
    `\nUsage:  skein ${command.name} ${command.usage}`.trimEnd(),
    `\n\nFlags:\n${flagRows(command, false)}`,
    command.asksPeer ? `\nWhich peer is asked:\n${flagRows(command, true)}` : '',
    examples === '' ? '' : `\nExamples:\n${examples}`,
  ].join('');
}

const INTRODUCTION = `Skein runs containers on a cluster of identical peers, without a control plane.

Usage:  skein COMMAND [ARGUMENTS]
`;

/** In the order in which a newcomer needs them. */
const FIRST_COMMANDS = [
  'demo',
  'machines add',
  'deploy',
  'apply',
  'get',
  'logs',
  'why',
  'dashboard',
  'protect',
  'backup',
];

/** The text of `skein` alone. */
export function shortHelp(commands: readonly Command[]): string {
  const first = FIRST_COMMANDS.map((name) => commands.find((one) => one.name === name)!);
  return [
    INTRODUCTION,
    rows(first.map(({ name, summary }) => [name, summary])),
    `\`skein help COMMAND\` explains one, and \`skein --help\` lists all ${commands.length}.\n`,
  ].join('\n');
}

/** The text of `skein --help`. */
export function programHelp(groups: CommandGroups): string {
  const width = Math.max(...groups.flatMap(([, all]) => all.map(({ name }) => name.length))) + 3;
  const section = ([title, commands]: CommandGroups[number]): string =>
    `\n${title}\n${commands.map(({ name, summary }) => `  ${name.padEnd(width)}${summary}\n`).join('')}`;
  return [
    INTRODUCTION,
    ...groups.map(section),
    '\nEverywhere:  --peer URL, --kubeconfig FILE, --context NAME, --zone ZONE, --help, --version\n',
    'Exit codes:  0 done, 1 refused, 2 wrong usage, 3 unreachable\n',
  ].join('');
}
