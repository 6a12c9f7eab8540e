// Deletes this node's ended pods from the store, several in one transaction.
//
// Each deletion rewrites the node's allocation record, so concurrent ones would conflict.

import type { StoreView } from '../../../consensus/index.ts';
import { ok, wait, type Clock, type Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { releasePods } from '../../objects/containers/pod-release.ts';
import type { Objects } from '../../objects/objects.ts';
import { allocationKey, releaseTransaction } from '../../objects/scheduling/allocation.ts';
import { nextWriteMs } from '../../objects/write-pace.ts';

const PODS_PER_WRITE = 25;

/** `read` returns the pod at the time of the write, or undefined if it must no longer be deleted. */
export type DeletePod = (read: () => Stored<'Pod'> | undefined) => Promise<Result<unknown>>;

interface Deletion {
  readonly read: () => Stored<'Pod'> | undefined;
  readonly resolve: (outcome: Result<unknown> | Promise<Result<unknown>>) => void;
}

interface Dependencies {
  readonly store: { readonly view: Pick<StoreView, 'get'> };
  readonly objects: Pick<Objects, 'write'>;
  readonly nodeName: string;
}

export function createPodDeletions(
  { store, objects, nodeName }: Dependencies,
  clock: Clock,
): DeletePod {
  const pending: Deletion[] = [];
  let isRunning = false;
  let dueMs = -Infinity;

  async function write(batch: readonly Deletion[]): Promise<Result<unknown>> {
    const pods = batch.flatMap(({ read }) => read() ?? []);
    const record = store.view.get(allocationKey(nodeName));
    const writes = pods.flatMap((pod) => releaseTransaction({ pod, record }).writes);
    const uids = pods.map(({ metadata }) => metadata.uid);
    if (writes.length === 0) return ok(undefined);
    return objects.write(writes, releasePods(store.view, nodeName, uids));
  }

  async function writePending(): Promise<void> {
    while (pending.length > 0) {
      const pauseMs = dueMs - clock.monotonicMs();
      if (pauseMs > 0) await wait(clock, pauseMs);
      const batch = pending.splice(0, PODS_PER_WRITE);
      // A backlog follows without a pause.
      if (pending.length === 0) dueMs = nextWriteMs(dueMs, clock.monotonicMs());
      const written = write(batch);
      const code = await written.then(
        (outcome) => (outcome.ok ? undefined : outcome.error.code),
        () => undefined,
      );
      // One pod that cannot be deleted must not hold up the others.
      const isSplit =
        batch.length > 1 && code !== undefined && code !== 'unavailable' && code !== 'timeout';
      for (const one of batch) {
        const own = isSplit ? write([one]) : written;
        one.resolve(own);
        await own.catch(() => undefined);
      }
    }
    isRunning = false;
  }

  return (read) =>
    new Promise((resolve) => {
      pending.push({ read, resolve });
      if (isRunning) return;
      isRunning = true;
      void writePending();
    });
}
