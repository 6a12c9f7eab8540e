// An observation: one thing that differs between the times before and after the onset of a fault.

import type { Remedy, Subject } from '../../../objects/health/finding.ts';

export interface Observation {
  readonly text: string;
  /** How telling it is. 1 is a change of the failing workload at the moment of the onset. */
  readonly score: number;
  readonly remedy?: Remedy | undefined;
  /** The workload that it is about. */
  readonly about?: Subject | undefined;
  /** It is the deletion of this object, to which something still refers. */
  readonly missing?: Subject | undefined;
  /** The fields of a change that would explain it. */
  readonly fields?: RegExp;
  /** It shows a fault of single pods that no change has made, so undoing a change would not help. */
  readonly rulesOutChanges?: boolean;
  /** Whether it explains the fault by itself, so that no other remedy can help. */
  readonly isCause?: boolean;
}

/** Whether a cause has the object's kind and name, as "networkpolicy shop/db keeps the proxies out" does. */
export const namesObject = (cause: string, { kind, namespace, name }: Subject): boolean =>
  [`${namespace}/${name}`, name].some((one) =>
    `${cause} `.toLowerCase().includes(`${kind.toLowerCase()} ${one} `),
  );

export function durationText(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1_000));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7_200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3_600)} h`;
}

export const countText = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;
