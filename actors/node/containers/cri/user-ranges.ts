// Chooses the machine's user ids for a pod with a user namespace: a range that no other pod here uses.

import { hash32 } from '../../../kinds/values/stable-hash.ts';
import type { PodConfig } from '../driver/pod-config.ts';

/** The number of user ids per pod, which is what programs expect. */
const COUNT = 65_536;
/** systemd leaves these ids to containers. The ranges are more than enough for the pods of one machine. */
const FIRST = 8;
const RANGES = 28_664;

/**
 * `held` are the pods on this peer. Another peer on the same machine has other pods, so each starts its search at a
 * different range.
 */
export function freeUserIds(
  owner: string,
  held: readonly PodConfig[],
): NonNullable<PodConfig['userIds']> {
  const taken = new Set(held.map(({ userIds }) => userIds?.first));
  let next = hash32(owner);
  const first = (): number => (FIRST + (next % RANGES)) * COUNT;
  while (taken.has(first())) next++;
  return { first: first(), count: COUNT };
}
