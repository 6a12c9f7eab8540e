// Finds the commands of the table that a log of `command-log.ts` lacks.

import { commands } from '../../cli/command-table.ts';
import { commandNamedIn } from '../../cli/program.ts';

export function missingCommands(log: string): readonly string[] {
  const lines = log.split('\n').filter((line) => line !== '');
  const ran = new Set(lines.map((line) => commandNamedIn(JSON.parse(line) as readonly string[])));
  return commands.filter((command) => !ran.has(command)).map(({ name }) => name);
}
