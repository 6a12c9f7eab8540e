// Applies each step of an authority rotation on this peer, and records that in the store, where the leader waits for
// it.

import type { Store } from '../../../../consensus/index.ts';
import type { PeerId } from '../../../../mesh/index.ts';
import type { Clock, Timer } from '../../../../runtime/index.ts';
import { watchAlways } from '../../../objects/store/resumable-watch.ts';
import { clusterKey, parseCluster, stepsPrefix } from '../records.ts';
import { stepTaken } from './rotation.ts';

const RETRY_MS = 1_000;

export interface RotationFollowerOptions {
  readonly store: Store;
  readonly self: PeerId;
  readonly clock: Clock;
  /**
   * Trusts and serves the certificates that the cluster's record now names. Resolves with false if it must be retried.
   */
  readonly take: () => Promise<boolean>;
}

/** Watches until the returned function is called. A peer that was down applies all missed steps at once. */
export function followRotation({ store, self, clock, take }: RotationFollowerOptions): () => void {
  const own = `${stepsPrefix}${self}`;
  let isTaking = false;
  let isStopped = false;
  let again: Timer | undefined;
  /** The revision of the cluster's record that this peer has applied. */
  let taken = 0;

  const follow = async (): Promise<boolean> => {
    const kv = store.view.get(clusterKey);
    if (kv === undefined) return true;
    const { next } = parseCluster(kv.value);
    const value = next && stepTaken(next);
    const known = store.view.get(own);
    const isReported = value === undefined || known?.value === value;
    if (taken === kv.modRevision && isReported) return true;
    if (!(await take())) return false;
    taken = kv.modRevision;
    if (isReported) return store.view.get(clusterKey)?.modRevision === taken;
    const reported = await store.transact({
      compare: [
        { target: 'mod', key: own, is: '=', to: known?.modRevision ?? 0 },
        { target: 'mod', key: clusterKey, is: '=', to: kv.modRevision },
      ],
      success: [{ type: 'put', key: own, value }],
    });
    return reported.ok && reported.value.succeeded;
  };

  const check = (): void => {
    if (isTaking || isStopped) return;
    isTaking = true;
    void follow()
      .catch(() => false)
      .then((isDone) => {
        isTaking = false;
        again?.cancel();
        if (!isDone && !isStopped) again = clock.setTimer(RETRY_MS, check);
      });
  };

  const watcher = { events: check, skipped: check };
  const stop = watchAlways(store, clusterKey, `${clusterKey}\0`, watcher);
  check();
  return () => {
    isStopped = true;
    again?.cancel();
    stop();
  };
}
