// The three kinds of errors: a refused request (Result), a failure outside the program (SkeinError), a bug (assert).

/** Every code an error of Skein can carry. The CLI, the API server and the tests switch on these. */
export type ErrorCode =
  | 'invalid' // the request is malformed: fix it and ask again
  | 'not-found'
  | 'already-exists'
  | 'conflict' // decided from a revision that is no longer the newest: read and decide again
  | 'unauthorized' // the user or peer is not known
  | 'forbidden' // the user or peer is known and may not do this
  | 'unavailable' // no leader, no quorum or no route right now: nothing was done, ask again
  | 'timeout' // no answer in time: it may or may not have been done
  | 'compacted' // the revision asked for is no longer kept
  | 'too-large' // over a documented limit
  | 'overloaded' // a bounded queue is full: ask again later
  | 'corrupt' // data on disk or on the wire does not check out
  | 'unsupported' // a format version or feature this program does not know
  | 'stopped'; // the actor or service that was asked has ended

/** A failure outside the program or a failed request, with a code to act on and flat details for the log. */
export class SkeinError extends Error {
  readonly code: ErrorCode;
  readonly details: Readonly<Record<string, string | number | boolean>>;

  constructor(
    code: ErrorCode,
    message: string,
    details: Readonly<Record<string, string | number | boolean>> = {},
    cause?: unknown,
  ) {
    super(message, cause === undefined ? undefined : { cause });
    this.name = 'SkeinError';
    this.code = code;
    this.details = details;
  }
}

/** Converts any thrown value into a SkeinError; an unknown error becomes `unavailable` with its cause kept. */
export function asSkeinError(thrown: unknown): SkeinError {
  if (thrown instanceof SkeinError) return thrown;
  const message = thrown instanceof Error ? thrown.message : String(thrown);
  return new SkeinError('unavailable', message, {}, thrown);
}

/** The outcome of something that may be refused or fail without a bug. */
export type Result<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: SkeinError };

export const ok = <T>(value: T): Result<T> => ({ ok: true, value });
export const failed = (error: SkeinError): Result<never> => ({ ok: false, error });
export const failedWith = (code: ErrorCode, message: string): Result<never> =>
  failed(new SkeinError(code, message));

/** The value of a Result, for code that reports failures by throwing. */
export function unwrap<T>(result: Result<T>): T {
  if (result.ok) return result.value;
  throw result.error;
}

/** The result of `read`, or undefined if it throws. For input whose absence and damage need no explanation. */
export function orUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Recognises a Result by its fields; no other value has `ok` beside a value or an error. */
export const isResult = (value: unknown): value is Result<unknown> => {
  if (typeof value !== 'object' || value === null || !('ok' in value)) return false;
  return value.ok === true ? 'value' in value : value.ok === false && 'error' in value;
};

/** An internal assumption of the process is wrong. */
class BrokenInvariant extends Error {
  override readonly name = 'BrokenInvariant';
}

/** A broken invariant is a bug: it throws, and the supervisor decides. Stays on in production. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new BrokenInvariant(`invariant broken: ${message}`);
}

/** Ends a `switch` over a closed union; reaching it is a bug. */
export function unreachable(value: never): never {
  throw new BrokenInvariant(`invariant broken: unexpected ${JSON.stringify(value)}`);
}
