// The error of a PromQL query that cannot be evaluated, with what the user can do about it.

/**
 * The maximum message length. Messages quote queries and labels, which may be long; the middle of a longer message is
 * cut out.
 */
const MESSAGE_LIMIT = 1_000;

export const shortened = (message: string): string =>
  message.length <= MESSAGE_LIMIT
    ? message
    : `${message.slice(0, MESSAGE_LIMIT / 2)}…${message.slice(1 - MESSAGE_LIMIT / 2)}`;

export class QueryError extends Error {
  override readonly name = 'QuestionError';

  constructor(message: string) {
    super(shortened(message));
    // V8 keeps the frames until the stack is read or replaced, and with them all series of the refused query.
    this.stack = `${this.name}: ${this.message}`;
  }
}

/** The query is refused because of other queries, and may succeed later. */
export class OverloadError extends QueryError {}

/** Creates a `QueryError` for a position in the query's text: `1:5: ...` is the fifth character of the first line. */
export function errorAt(text: string, at: number, problem: string): QueryError {
  return new QueryError(`${positionIn(text, at)}: ${problem}`);
}

export function positionIn(text: string, at: number): string {
  const before = text.slice(0, at).split('\n');
  return `${before.length}:${before.at(-1)!.length + 1}`;
}
