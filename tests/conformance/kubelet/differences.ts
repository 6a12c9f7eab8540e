// Compares the outcome of a scenario on Skein with its outcomes on Kubernetes. Pure.

import { KNOWN_DIFFERENCES, type KnownDifference } from './known-differences.ts';
import type { Facts } from './pod-facts.ts';
import type { Outcome } from './scenario.ts';

export interface Difference {
  readonly scenario: string;
  /** Which of the scenario's comparisons, from 0. */
  readonly index: number;
  readonly path: string;
  /** Several values if the kubelet's answer depends on timing. */
  readonly kubernetes: readonly string[];
  readonly skein: string;
}

/** A container in a crash loop gets the Event `Killing` if it happens to run when its pod ends. */
function isKilledByChance(path: string, facts: Facts): boolean {
  const [, pod, container] = /^(.+)\.events\.Killing (\S+) Normal$/.exec(path) ?? [];
  const isLooping = facts[`${pod}.${container}.state`]?.startsWith('restarting after') === true;
  return isLooping && path in facts && /^(Failed|Succeeded)/.test(facts[`${pod}.phase`] ?? '');
}

export function differencesAt(
  scenario: string,
  index: number,
  references: readonly Outcome[],
  facts: Facts = {},
): readonly Difference[] {
  const expected = references.map((outcome) => outcome[index] ?? {});
  const paths = new Set([...expected, facts].flatMap((one) => Object.keys(one)));
  return [...paths]
    .filter((path) => !isKilledByChance(path, facts))
    .map((path) => ({
      scenario,
      index,
      path,
      kubernetes: [...new Set(expected.map((one) => one[path] ?? ''))],
      skein: facts[path] ?? '',
    }))
    .filter(({ kubernetes, skein }) => !kubernetes.includes(skein));
}

export function differencesOf(
  scenario: string,
  references: readonly Outcome[],
  outcome: Outcome,
): readonly Difference[] {
  const length = Math.max(outcome.length, ...references.map((one) => one.length));
  return Array.from({ length }, (_, index) =>
    differencesAt(scenario, index, references, outcome[index]),
  ).flat();
}

export const explanationOf = (difference: Difference): KnownDifference | undefined =>
  KNOWN_DIFFERENCES.find(
    ({ scenario = /^/, index = difference.index, path, kubernetes = /^/, skein = /^/ }) =>
      scenario.test(difference.scenario) &&
      index === difference.index &&
      path.test(difference.path) &&
      difference.kubernetes.some((value) => kubernetes.test(value)) &&
      skein.test(difference.skein),
  );

export const isUnexplained = (difference: Difference): boolean =>
  explanationOf(difference) === undefined;

/** Of a text with many lines, only the lines that differ are shown. */
export function describeDifference({
  scenario,
  index,
  path,
  kubernetes,
  skein,
}: Difference): string {
  const without = (value: string, other: string): string => {
    const lines = value.split('\n').filter((line) => !other.split('\n').includes(line));
    return JSON.stringify((value.length < 80 ? value : lines.join('\n')).slice(0, 400));
  };
  const expected = kubernetes.map((value) => without(value, skein)).join(' or ');
  return `${scenario}[${index}] ${path}: Kubernetes ${expected}, Skein ${without(skein, kubernetes[0]!)}`;
}
