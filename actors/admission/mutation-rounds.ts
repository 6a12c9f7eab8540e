// Runs mutating policies and webhooks in order, then reinvokes those with `reinvocationPolicy: IfNeeded`.
//
//   policies --> webhooks --> changed? --> built-in mutations --> reinvoke those that have not seen the latest changes
//                                          (never a third round)

import type { KubernetesObject } from '../kinds/kinds.ts';
import { sameValue } from '../kinds/rules/field-rules.ts';
import { isRefusal, type AdmissionRequest, type Refusal } from './admission-request.ts';

/** A webhook or a policy. */
export interface Mutator {
  /** Unique among all mutators. */
  readonly id: string;
  /** Whether the mutator is reinvoked after later mutations. */
  readonly repeats: boolean;
  /**
   * Returns the object, mutated or not; undefined if the mutator does not match the request. `position` is the
   * mutator's position in the chain, for the audit log.
   */
  readonly mutate: (
    request: AdmissionRequest,
    position: string,
  ) => Promise<KubernetesObject | Refusal | undefined>;
}

/** The server's built-in mutations, reapplied after webhooks or policies have changed an object. */
export type Complete = (object: KubernetesObject) => KubernetesObject | Refusal;

/** The object after all mutations; the given object if there are none. */
export async function mutateInRounds(
  mutators: readonly Mutator[],
  request: AdmissionRequest,
  complete: Complete,
): Promise<KubernetesObject | Refusal | undefined> {
  let { object } = request;
  /**
   * The mutators to reinvoke if the object changes later, and the mutators after whose run the object has already
   * changed.
   */
  const waiting = new Set<string>();
  const again = new Set<string>();
  const take = (next: KubernetesObject): void => {
    if (next === object || sameValue(next, object)) return;
    object = next;
    for (const id of waiting) again.add(id);
    waiting.clear();
  };
  for (const round of [0, 1]) {
    for (const [index, { id, repeats, mutate }] of mutators.entries()) {
      if (round === 1 && !again.has(id)) continue;
      const outcome = await mutate({ ...request, object }, `round_${round}_index_${index}`);
      if (outcome === undefined) continue;
      if (isRefusal(outcome)) return outcome;
      take(outcome);
      if (repeats) waiting.add(id);
    }
    if (round === 1 || object === undefined || object === request.object) break;
    const completed = complete(object);
    if (isRefusal(completed)) return completed;
    take(completed);
  }
  return object;
}
