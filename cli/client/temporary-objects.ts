// Labels the objects that a command creates for its own use, and keeps them alive while it runs. The zone deletes them
// soon after a command that was killed.

import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import { LIFETIME_ANNOTATION, TEMPORARY_LABEL } from '../../actors/index.ts';
import type { Clock } from '../../runtime/index.ts';
import { repeatUntilAborted } from './command-ports.ts';

/** Outlasts the restart of a zone's only voter. */
const LIFETIME_SECONDS = 180;
const RENEW_INTERVAL_MS = 30_000;

const lifetime = (ageMs: number): Record<string, string> => ({
  [LIFETIME_ANNOTATION]: String(Math.ceil(ageMs / 1_000) + LIFETIME_SECONDS),
});

export const asTemporary = <T extends { readonly metadata?: ObjectMeta }>(
  object: T,
  purpose: string,
): T => ({
  ...object,
  metadata: {
    ...object.metadata,
    labels: { ...object.metadata?.labels, [TEMPORARY_LABEL]: purpose },
    annotations: { ...object.metadata?.annotations, ...lifetime(0) },
  },
});

/** Call it right after the object's creation. `patch` sends a merge patch for the object. */
export async function whileRenewed<T>(
  clock: Clock,
  patch: (body: { readonly metadata: ObjectMeta }) => Promise<unknown>,
  work: () => Promise<T>,
): Promise<T> {
  const createdMs = clock.monotonicMs();
  const ended = new AbortController();
  // After a failure, the next renewal is still in time.
  const renew = (): void =>
    void patch({ metadata: { annotations: lifetime(clock.monotonicMs() - createdMs) } }).catch(
      () => undefined,
    );
  void repeatUntilAborted(clock, RENEW_INTERVAL_MS, ended.signal, renew);
  try {
    return await work();
  } finally {
    ended.abort();
  }
}
