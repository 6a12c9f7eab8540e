// A command of a probe or a hook that is stored in a variable from a Secret, where viewers cannot read it. Pure.
//
// Kubernetes expands no such variable in these commands, so a shell does. A node does without, as an image may have none.

const SCRIPT = /^eval "exec \$(SKEIN_COMMAND_\d+)"$/;

export const shellWord = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** The variable for these words, and the command that runs them. `number` is unique within the container. */
export function concealCommand(
  words: readonly string[],
  number: number,
): { readonly name: string; readonly value: string; readonly command: string[] } {
  const name = `SKEIN_COMMAND_${number}`;
  const command = ['/bin/sh', '-c', `eval "exec $${name}"`];
  return { name, value: words.map(shellWord).join(' '), command };
}

/** The words of a concealed command. Any other command, or one whose variable is unknown, stays as it is. */
export function revealCommand(
  command: readonly string[],
  valueOf: (variable: string) => string | undefined,
): readonly string[] {
  const variable = command.length === 3 ? SCRIPT.exec(command[2]!)?.[1] : undefined;
  const value = variable === undefined ? undefined : valueOf(variable);
  if (value === undefined) return command;
  return [...value.matchAll(/(?:'[^']*'|\\')+/g)].map(([word]) =>
    word.replaceAll(/'([^']*)'|\\'/g, (_, quoted: string | undefined) => quoted ?? "'"),
  );
}
