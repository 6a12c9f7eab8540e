// How much an evaluation may cost. Each step is counted, so none can run for ever.

import { BudgetSpentError } from './expression-error.ts';

export class Budget {
  readonly #limit: number;
  readonly #whole: Budget | undefined;
  #left: number;

  /** What is spent here counts for `whole` too, such as a call's for all that a request may cost. */
  constructor(limit: number, whole?: Budget) {
    this.#limit = limit;
    this.#left = limit;
    this.#whole = whole;
  }

  /** In whole steps. */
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
