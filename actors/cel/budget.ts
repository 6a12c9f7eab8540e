// The cost budget of a CEL evaluation. Each step is counted, so that no evaluation can run forever.

import { BudgetSpentError } from './expression-error.ts';

export class Budget {
  readonly #limit: number;
  readonly #whole: Budget | undefined;
  #left: number;

  /** Spending from this budget also charges `whole`, as one call counts against the budget of a whole request. */
  constructor(limit: number, whole?: Budget) {
    this.#limit = limit;
    this.#left = limit;
    this.#whole = whole;
  }

  /** The cost spent so far, in whole steps. */
  get spent(): number {
    return Math.floor(this.#limit - this.#left);
  }

  /** Throws a `BudgetSpentError` when nothing is left. */
  spend(cost: number): void {
    this.#left -= cost;
    if (this.#left < 0) throw new BudgetSpentError();
    if (this.#whole !== undefined) this.#whole.spend(cost);
  }
}
