// What goes wrong while an expression is evaluated.

export class ExpressionError extends Error {
  override readonly name = 'ExpressionError';

  constructor(message: string) {
    // An expression may fail for each item of a list. Where in Skein that happens says nothing, and takes long to find.
    const limit = Error.stackTraceLimit;
    Error.stackTraceLimit = 0;
    super(message);
    Error.stackTraceLimit = limit;
  }
}

/** The budget is spent. Unlike other errors, `||` and `&&` do not pass over it. */
export class BudgetSpentError extends ExpressionError {
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

const overloads = 'no such overload';
export const noSuchOverload = (): ExpressionError => new ExpressionError(overloads);
