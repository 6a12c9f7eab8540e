// Counts the steps of a patch. A short patch can touch the same large part of an object many times.

import { tooLarge } from '../status.ts';

/** The most list items and fields that one patch may copy or compare: five times as many as the largest object has. */
const STEPS_LIMIT = 1_000_000;

/** Throws 413 when the steps exceed the limit. */
export type Spend = (steps: number) => void;

export function createSpend(): Spend {
  let spent = 0;
  return (steps) => {
    spent += steps;
    if (spent <= STEPS_LIMIT) return;
    throw tooLarge(`the patch takes more than ${STEPS_LIMIT} steps: send it in several parts`);
  };
}
