// Errors during the evaluation of a CEL expression.

export class ExpressionError extends Error {
  override readonly name = 'ExpressionError';

  constructor(message: string) {
    // An expression may fail for each item of a list. A stack trace would be useless, and is slow to capture.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = limit;
  }
}

/** The budget is spent. Unlike other errors, `||` and `&&` do not absorb it. */
export class BudgetSpentError extends ExpressionError {
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

const overloads = 'no such overload';
export const noSuchOverload = (): ExpressionError => new ExpressionError(overloads);
