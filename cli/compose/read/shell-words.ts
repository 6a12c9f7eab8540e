// Splits a command string into arguments as Compose does: with a shell's quotes, but without running a shell.

export interface ShellWords {
  readonly words: readonly string[];
  /** The text from the first operator (`;`, `&`, `|`, `<` or `>`) on, which Compose drops. */
  readonly dropped: string;
}

/** Unlike a shell, Compose knows these two. */
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' };

const ESCAPED = String.raw`\\.`;
const DOUBLE_QUOTED = String.raw`"(?:[^"\\]|\\.)*"`;
/** Command substitutions are passed on as one argument, and are not run. */
const SUBSTITUTION = String.raw`\$\([^()]*\)|\x60[^\x60]*\x60`;
const PLAIN = String.raw`[^ \t\r\n\\"'\x60();&|<>]`;
const PART = `${ESCAPED}|${DOUBLE_QUOTED}|'[^']*'|${SUBSTITUTION}|${PLAIN}`;

function unquote(part: string): string {
  if (part.startsWith("'")) return part.slice(1, -1);
  const text = part.startsWith('"') ? part.slice(1, -1) : part;
  return text.replaceAll(/\\(.)/gs, (_, character: string) => ESCAPES[character] ?? character);
}

/** Undefined if a quote is not closed, or if a parenthesis is not quoted. */
export function splitShellWords(command: string): ShellWords | undefined {
  const words: string[] = [];
  let end = 0;
  for (const [spaced, word] of command.matchAll(new RegExp(`[ \\t\\r\\n]*((?:${PART})+)`, 'gsy'))) {
    // In `2>file`, the number belongs to the operator.
    if (/^\d/.test(word!) && command[end + spaced.length] === '>') break;
    words.push(word!.replaceAll(new RegExp(PART, 'gs'), unquote));
    end += spaced.length;
  }
  const dropped = command.slice(end).trim();
  return /^($|[;&|<>\d])/.test(dropped) ? { words, dropped } : undefined;
}
