// Runs the program: finds the command, calls it, and turns any error into a sentence and an exit code.

import { fromDockerLine } from './compose/project-flags.ts';
import { parseArguments } from './shell/arguments.ts';
import type { Command, Invocation } from './shell/command.ts';
import { commandGroups, commands } from './command-table.ts';
import { asFailure, CommandFailure, EXIT, UsageFailure, wrongUsage } from './shell/failure.ts';
import { commandHelp, programHelp, shortHelp } from './shell/help.ts';
import { kubectlLine } from './shell/kubectl-line.ts';
import { leadingLength } from './shell/leading-flags.ts';
import type { Arguments } from './shell/flags.ts';
import { escapedTerminal } from './output/escaped-terminal.ts';
import { openSession, sessionIn, type Session } from './client/session.ts';
import { zoneModeOf } from './client/zones/command-zones.ts';
import { runInEachZone } from './client/zones/each-zone.ts';
import { ALL_ZONES, withZoneRemedy } from './client/zones/zone-choice.ts';
import { meantCommands } from './shell/meant-command.ts';
import type { Terminal } from './shell/terminal.ts';
import { VERSION } from './version.ts';

interface Found {
  readonly command: Command;
  readonly words: readonly string[];
}

const isCalled = ({ name, aliases = [] }: Command, words: string): boolean =>
  name === words || aliases.includes(words);

/** The longest matching name counts: `rollout status` before `rollout`. */
function matchCommand(line: readonly string[]): Found | undefined {
  for (const length of [2, 1]) {
    const name = line.slice(0, length).join(' ');
    const command = commands.find((candidate) => isCalled(candidate, name));
    if (command !== undefined) return { command, words: line.slice(length) };
  }
  return undefined;
}

const subcommandsOf = (word: string | undefined): readonly Command[] =>
  commands.filter(({ name }) => name.startsWith(`${word} `));

/** Throws advice if there is no such command. */
function findCommand(line: readonly string[], terminal: Terminal): Found {
  const found = matchCommand(line);
  if (found !== undefined) return found;
  const [word = '', verb = '-'] = line;
  const other = kubectlLine(line, terminal);
  if (other !== undefined) {
    const words = '`skein` does not have this command. Use kubectl, which works with any peer:';
    throw new CommandFailure(EXIT.usage, `${words}\n\n  ${other}\n`);
  }
  const verbs = subcommandsOf(word);
  const quoted = (name: string): string => `\`skein ${name}\``;
  if (verbs.length > 0) {
    const wrong = verb.startsWith('-') ? '' : `There is no command "${word} ${verb}". `;
    throw wrongUsage(
      `${wrong}Specify a subcommand: ${verbs.map(({ name }) => quoted(name)).join(', ')}.`,
    );
  }
  const meant = meantCommands(
    line,
    commands.map(({ name }) => name),
  );
  const hint = meant.length === 0 ? '' : ` Did you mean ${meant.map(quoted).join(' or ')}?`;
  throw wrongUsage(`There is no command ${JSON.stringify(word)}.${hint}`);
}

/** The help of a command, of the commands that begin with a word, or else of the program. */
function helpAbout(words: readonly string[]): string {
  const { command } = matchCommand(words) ?? {};
  const verbs = subcommandsOf(words[0]);
  if (command !== undefined) {
    const others = command.name === words[0] ? verbs.map(({ name }) => `  skein ${name}\n`) : [];
    return commandHelp(command) + (others.length === 0 ? '' : `\nSubcommands:\n${others.join('')}`);
  }
  if (verbs.length > 0) return programHelp([['Commands', verbs]]);
  const [meant] =
    words.length === 0
      ? []
      : meantCommands(
          words,
          commands.map(({ name }) => name),
        );
  return (
    programHelp(commandGroups) +
    (meant === undefined ? '' : `\nDid you mean \`skein help ${meant}\`?\n`)
  );
}

/** Flags before the command belong to the command: `skein --peer X get pods`. */
function commandFirst(typed: readonly string[]): readonly string[] {
  const at = leadingLength(typed);
  const line = [...typed.slice(0, at), ...fromDockerLine(typed.slice(at), commands)];
  const index = leadingLength(line);
  const pair = line.slice(index, index + 2).join(' ');
  const isTwoWords = commands.some((command) => isCalled(command, pair));
  const end = index + (isTwoWords ? 2 : 1);
  return [...line.slice(index, end), ...line.slice(0, index), ...line.slice(end)];
}

/** The command that a line runs. */
export const commandNamedIn = (line: readonly string[]): Command | undefined =>
  matchCommand(commandFirst(line))?.command;

const isHelp = (words: readonly string[]): boolean => {
  const end = words.indexOf('--');
  const own = end < 0 ? words : words.slice(0, end);
  return own.includes('--help') || own.includes('-h');
};

/** The flags that select the peer or zone to query. A command's own --zone flag is not one of them. */
function askedBy(command: Command, args: Arguments, context?: string): Pick<Arguments, 'text'> {
  const zone = command.flags['zone'] === undefined ? args.text('zone') : undefined;
  if (zone === ALL_ZONES && zoneModeOf(command.name) === undefined) {
    throw wrongUsage(`\`skein ${command.name}\` supports only one zone: use --zone NAME.`);
  }
  // The dashboard always shows all zones.
  const asked = command.name === 'dashboard' && zone === ALL_ZONES ? undefined : zone;
  const defaults: Readonly<Record<string, string | undefined>> = { context };
  return { text: (name) => (name === 'zone' ? asked : (args.text(name) ?? defaults[name])) };
}

function failureText(failure: CommandFailure, command: Command | undefined): string {
  if (!(failure instanceof UsageFailure)) return failure.message;
  const help = command === undefined ? 'skein --help' : `skein ${command.name} --help`;
  return `${failure.message}\nRun \`${help}\` for usage.`;
}

/** Runs the command once, with the session that `open` returns when the command asks for one. */
async function invoke(
  { command, args, terminal }: Pick<Invocation, 'command' | 'args' | 'terminal'>,
  open: Invocation['session'],
): Promise<number> {
  let opened: Promise<Session> | undefined;
  let failed: number = EXIT.done;
  const invocation: Invocation = {
    command,
    args,
    terminal,
    session: (context) => (opened ??= open(context)),
    report: (error, about = '') => {
      const failure = withZoneRemedy(asFailure(error));
      if (failure.exitCode === EXIT.unreachable) throw failure;
      failed ||= failure.exitCode;
      terminal.err(`skein: ${about}${failureText(failure, command)}\n`);
    },
    hasFailed: () => failed !== EXIT.done,
  };
  try {
    const code = (await command.run(invocation)) || failed;
    return code || ((await opened?.catch(() => undefined))?.missingCode() ?? EXIT.done);
  } finally {
    const session = await opened?.catch(() => undefined);
    session?.close();
  }
}

/** Prints the failure, and returns its exit code. */
function failWith(terminal: Terminal, error: unknown, command: Command | undefined): number {
  const failure = withZoneRemedy(asFailure(error));
  const { exitCode } = failure;
  const isInterrupted =
    terminal.interrupted.aborted &&
    (!(error instanceof CommandFailure) || exitCode === EXIT.unreachable);
  terminal.err(`skein: ${isInterrupted ? 'Interrupted.' : failureText(failure, command)}\n`);
  return exitCode;
}

async function runCommand({ command, words }: Found, raw: Terminal): Promise<number> {
  const args = parseArguments(command, words);
  const terminal = escapedTerminal(raw, args.text('output'));
  if (command.outputPolicy !== undefined) raw.setOutputPolicy(command.outputPolicy);
  const mode = zoneModeOf(command.name);
  const open: Invocation['session'] = (context) =>
    openSession(askedBy(command, args, context), terminal, mode);
  const isEach = (mode === 'each' || mode === 'in-turn') && args.text('zone') === ALL_ZONES;
  const session = isEach ? await open() : undefined;
  if (session?.parts === undefined || session.parts.length === 0) {
    return invoke({ command, args, terminal }, async (context) => session ?? open(context));
  }
  return runInEachZone(terminal, {
    zones: session.parts.map(({ zone }) => zone),
    isInTurn: mode === 'in-turn',
    format: args.text('output'),
    run: (zone, own) =>
      invoke({ command, args, terminal: own }, async () => sessionIn(session, zone)).catch(
        (error: unknown) => failWith(own, error, command),
      ),
  }).finally(session.close);
}

/** Runs a command line, given without the program's name. Never rejects. */
export async function runProgram(line: readonly string[], terminal: Terminal): Promise<number> {
  let command: Command | undefined;
  try {
    const [first] = line;
    if (line.length === 1 && (first === '--version' || first === '-v')) {
      terminal.out(`skein ${VERSION}\n`);
      return EXIT.done;
    }
    const ordered = commandFirst(line);
    if (first === undefined) {
      terminal.out(shortHelp(commands));
      return EXIT.usage;
    }
    if (first === 'help' || ordered[0] === undefined) {
      terminal.out(helpAbout(first === 'help' ? line.slice(1) : []));
      return EXIT.done;
    }
    if (ordered[0] === '--help' || ordered[0] === '-h' || ordered[0]?.startsWith('-')) {
      terminal.out(programHelp(commandGroups));
      return isHelp(line) ? EXIT.done : EXIT.usage;
    }
    const isGroup = matchCommand(ordered) === undefined && subcommandsOf(ordered[0]).length > 0;
    if (isGroup && isHelp(ordered.slice(1, 2))) {
      terminal.out(helpAbout(ordered));
      return EXIT.done;
    }
    const found = findCommand(ordered, terminal);
    command = found.command;
    if (isHelp(found.words)) {
      terminal.out(helpAbout(command.name.split(' ')));
      return EXIT.done;
    }
    return await runCommand(found, terminal);
  } catch (error) {
    return failWith(escapedTerminal(terminal), error, command);
  }
}
