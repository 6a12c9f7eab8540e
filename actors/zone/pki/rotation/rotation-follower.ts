// Applies each step of an authority rotation on this peer, and records that in the store, where the leader waits for
// it.

import { atRevision, type Store } from '../../../../consensus/index.ts';
import type { PeerId } from '../../../../mesh/index.ts';
import type { LoopDefinition } from '../../../../runtime/index.ts';
import { clusterKey, clusterRecord, stepsPrefix } from '../records.ts';
import { stepTaken } from './rotation.ts';

const RETRY_MS = 1_000;

export interface RotationFollowerOptions {
  readonly store: Store;
  readonly self: PeerId;

  /**
   * Trusts and serves the certificates that the cluster's record now names. Resolves with false if it must be retried.
   */
  readonly take: () => Promise<boolean>;
}

/** A peer that was down applies all missed steps at once. */
export function rotationFollower({ store, self, take }: RotationFollowerOptions): LoopDefinition {
  const own = `${stepsPrefix}${self}`;

  /** The revision of the cluster's record that this peer has applied. */
  let taken = 0;

  const follow = async (): Promise<boolean> => {
    const kv = store.view.get(clusterKey);
    if (kv === undefined) return true;
    const { next } = clusterRecord.decode(kv);
    const value = next && stepTaken(next);
    const known = store.view.get(own);
    const isReported = value === undefined || known?.value === value;
    if (taken === kv.modRevision && isReported) return true;
    if (!(await take())) return false;
    taken = kv.modRevision;
    if (isReported) return store.view.get(clusterKey)?.modRevision === taken;
    const reported = await store.transact({
      compare: [atRevision(own, known?.modRevision), atRevision(clusterKey, kv.modRevision)],
      success: [{ type: 'put', key: own, value }],
    });
    return reported.ok && reported.value.succeeded;
  };

  return {
    watch: ({ wake }) => [clusterRecord.watch(store, wake)],
    step: async () => ((await follow()) ? undefined : RETRY_MS),
  };
}
