// Compares the failures of a service's new version with those of its old one. Pure.

export interface Sample {
  readonly responses: number;
  readonly failures: number;
}

export interface Comparison {
  readonly old: Sample;
  readonly next: Sample;
}

export const NO_SAMPLE: Sample = { responses: 0, failures: 0 };

/** A smaller difference between the shares of failures does not matter, and neither does a smaller ratio. */
const MIN_DIFFERENCE = 0.05;
const MIN_RATIO = 1.5;
/**
 * How probable the difference may be between equal versions. The test is repeated, and must never reject the fix for a
 * broken version. If the old version has not failed, less evidence is enough, above all when no more will come.
 */
const SIGNIFICANCE = { oldFails: 1e-6, oldWorks: 0.001, lastTest: 0.05 } as const;
/** After a failure, this many responses show whether it was rare. */
export const CONCLUSIVE_RESPONSES = 100;

export const addSamples = (a: Sample, b: Sample): Sample => ({
  responses: a.responses + b.responses,
  failures: a.failures + b.failures,
});

const shareOf = ({ responses, failures }: Sample): number =>
  responses === 0 ? 0 : failures / responses;

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let i = 1; i <= Math.min(k, n - k); i++) sum += Math.log((n - i + 1) / i);
  return sum;
}

/** Fisher's exact test: the probability that equal versions give the new one at least this many of the failures. */
export function chanceOf({ old, next }: Comparison): number {
  const failures = old.failures + next.failures;
  let term = Math.exp(
    logChoose(next.responses, next.failures) +
      logChoose(old.responses, old.failures) -
      logChoose(old.responses + next.responses, failures),
  );
  let sum = 0;
  for (let k = next.failures; k <= Math.min(failures, next.responses); k++) {
    sum += term;
    term *=
      ((next.responses - k) * (failures - k)) / ((k + 1) * (old.responses - failures + k + 1));
  }
  return sum;
}

export type Verdict = 'good' | 'doubtful' | 'worse';

/** `doubtful` needs more responses. With `isLast`, none will come. */
export function verdictOf(comparison: Comparison, isLast = false): Verdict {
  const { old, next } = comparison;
  const before = shareOf(old);
  const now = shareOf(next);
  if (now <= before) return 'good';
  if (now - before < MIN_DIFFERENCE || now < before * MIN_RATIO)
    return old.failures === 0 && next.responses < CONCLUSIVE_RESPONSES ? 'doubtful' : 'good';
  const limit = SIGNIFICANCE[old.failures > 0 ? 'oldFails' : isLast ? 'lastTest' : 'oldWorks'];
  return chanceOf(comparison) < limit ? 'worse' : 'doubtful';
}

/** `what` names the requests. */
export const comparisonText = ({ old, next }: Comparison, what: string): string =>
  `the new version failed ${next.failures} of ${next.responses} ${what}` +
  (old.responses === 0 ? '' : `, and the old one ${old.failures} of ${old.responses}`);
