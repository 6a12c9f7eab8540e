// Random choices among items with weights, for the generators of sequences.

import type { Random } from '../../../runtime/index.ts';

export function pickWeighted<T extends { readonly weight: number }>(
  random: Random,
  items: readonly T[],
): T {
  const tickets = items.flatMap((item) => Array.from({ length: item.weight }, () => item));
  return tickets[random.integer(tickets.length)]!;
}

/** Each sequence uses only some kinds of step, so that those kinds meet more often (swarm testing). */
export function someKinds<T extends { readonly weight: number }>(
  random: Random,
  kinds: readonly T[],
): readonly T[] {
  return [
    pickWeighted(random, kinds),
    ...kinds.filter(({ weight }) => random.integer(weight + 3) < weight),
  ];
}
