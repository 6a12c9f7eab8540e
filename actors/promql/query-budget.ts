// The work and memory that one query may cost. Work is counted in steps of about 20 ns: one for each calculated value.

import type { Labels } from './labels.ts';
import { QueryError } from './query-error.ts';

export const MIB = 1024 * 1024;
export const MEMORY_LIMIT_BYTES = 128 * MIB;
/** The work limit for operators and functions, on the peer that received the query. */
export const EVALUATION_WORK_LIMIT = 100_000_000;
/** The work limit for finding and reading series, on each peer. */
export const READ_WORK_LIMIT = 500_000_000;
/** After this much work, `rest` is called to check whether the query must yield to the event loop. */
const SLICE_WORK = 10_000;

/** Undefined until a pause is due; then a promise that resolves after it. */
export type Rest = () => Promise<void> | undefined;

export interface BudgetOptions {
  readonly workLimit?: number;
  readonly rest?: Rest;
  /** Called whenever the memory in use changes. It may close the budget. */
  readonly resized?: (byBytes: number) => void;
}

function lengthOf(labels: Labels): number {
  let length = 0;
  for (const text of labels) length += text.length;
  return length;
}

/** One character beyond Latin-1 makes V8 store all characters of a string in two bytes. */
export const textBytes = (text: string): number =>
  /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;

/** The work to copy the labels of a series, or to build a key from them. */
export const labelWork = (labels: Labels): number => 50 + 2 * labels.length + lengthOf(labels) / 8;

export const seriesWork = ({ labels }: { readonly labels: Labels }): number => labelWork(labels);

/** An upper estimate: a character may take two bytes, and is copied into up to two keys. */
export const labelBytes = (labels: Labels): number =>
  200 + 24 * labels.length + 6 * lengthOf(labels);

export class QueryBudget {
  readonly #options: BudgetOptions;
  readonly #onClose: (() => void)[] = [];
  #work = 0;
  #sliceEnds = SLICE_WORK;
  #heldBytes = 0;
  #closed: QueryError | undefined;

  constructor(options: BudgetOptions = {}) {
    this.#options = options;
  }

  get work(): number {
    return this.#work;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Counts work where no pause is possible. Throws a `QueryError` past the limit. */
  charge(work: number): void {
    if (this.#closed !== undefined) throw this.#closed;
    const { workLimit = EVALUATION_WORK_LIMIT } = this.#options;
    this.#work += work;
    if (this.#work <= workLimit) return;
    throw new QueryError(
      `the query takes too much work, the limit is ${workLimit} steps: select fewer series, a shorter time or a larger step`,
    );
  }

  /** Counts work that is about to be done. Returns a promise if the event loop must run first. */
  spend(work: number): Promise<void> | undefined {
    this.charge(work);
    if (this.#work < this.#sliceEnds) return undefined;
    this.#sliceEnds = this.#work + SLICE_WORK;
    return this.#options.rest?.();
  }

  /** Maps the items one by one, with pauses. */
  async each<T, R>(
    items: Iterable<T>,
    work: number | ((item: T) => number),
    map: (item: T) => R,
  ): Promise<R[]> {
    const results: R[] = [];
    for (const item of items) {
      const rest = this.spend(typeof work === 'number' ? work : work(item));
      if (rest !== undefined) await rest;
      results.push(map(item));
    }
    return results;
  }

  /** Counts memory that is about to be used, or is released if negative. Throws a `QueryError` past the limit. */
  hold(bytes: number): void {
    if (this.#closed !== undefined) throw this.#closed;
    if (this.#heldBytes + bytes > MEMORY_LIMIT_BYTES) {
      throw new QueryError(
        `the query needs too much memory, the limit is ${MEMORY_LIMIT_BYTES / MIB} MiB: select fewer series, a shorter time or a larger step`,
      );
    }
    this.#heldBytes += bytes;
    this.#options.resized?.(bytes);
    this.charge(0);
  }

  /** Releases all memory but `bytes`. */
  holdOnly(bytes: number): void {
    this.hold(bytes - this.#heldBytes);
  }

  /** Registers a callback that drops data when the budget closes, even while the query is waiting. */
  onClose(release: () => void): void {
    this.#onClose.push(release);
  }

  /** Releases all memory. From now on, every use of the budget throws `reason`. */
  close(reason = new QueryError('the query has ended')): void {
    if (this.#closed !== undefined) return;
    this.#closed = reason;
    this.#options.resized?.(-this.#heldBytes);
    this.#heldBytes = 0;
    for (const release of this.#onClose.splice(0)) release();
  }
}
