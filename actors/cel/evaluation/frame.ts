// The frame of one CEL evaluation.

import type { Budget } from '../budget.ts';
import type { Value } from '../values.ts';

export interface Frame {
  /** The caller's variables, then the macro variables; `undefined` until they are read. */
  readonly slots: (Value | undefined)[];
  readonly variables: Readonly<Record<string, unknown>>;
  readonly budget: Budget;
}

/** A compiled part of an expression. */
export type Step = (frame: Frame) => Value;
