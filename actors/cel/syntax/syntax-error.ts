// CEL syntax errors with their position, in the format that users of CEL know.

export interface Problem {
  /** The offset in the text. */
  readonly at: number;
  readonly message: string;
}

export class SyntaxProblem extends Error {
  readonly at: number;

  constructor(at: number, message: string) {
    super(message);
    this.at = at;
  }
}

/** Further problems are not reported. */
const PROBLEMS_LIMIT = 20;

/**
 * ```text
 * ERROR: <input>:1:5: undeclared reference to 'b' (in container '')
 *  | a + b
 *  | ....^
 * ```
 */
export function problemText(text: string, problems: readonly Problem[]): string {
  const sorted = problems.toSorted((one, two) => one.at - two.at);
  return sorted
    .slice(0, PROBLEMS_LIMIT)
    .map(({ at, message }) => {
      if (at < 0) return `ERROR: <input>:-1:0: ${message}`;
      const before = text.slice(0, at).split('\n');
      const column = Array.from(before.at(-1)!).length;
      const line = (text.split('\n')[before.length - 1] ?? '').replaceAll('\t', ' ');
      const location = `ERROR: <input>:${before.length}:${column + 1}: ${message}`;
      return `${location}\n | ${line}\n | ${'.'.repeat(column)}^`;
    })
    .join('\n');
}
