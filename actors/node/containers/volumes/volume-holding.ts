// Records in each PersistentVolume that this node may write to it, from before the volume is mounted until after it is
// unmounted.

import { failed, ok, SkeinError, wait } from '../../../../runtime/index.ts';
import type { Clock, Result } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import {
  heldElsewhere,
  holdersOf,
  isForManyNodes,
  withHolders,
} from '../../../objects/storage/volume-holders.ts';

export interface VolumeHolding {
  /**
   * Resolves once the store records this node as a holder of the PersistentVolume. An error names the node that holds
   * the volume, and the remedy.
   */
  readonly take: (volume: string) => Promise<Result<void>>;
  /** Records that this node no longer writes to the volume. */
  readonly letGo: (volume: string) => Promise<Result<void>>;
}

export interface VolumeHoldingOptions {
  readonly nodeName: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly clock: Clock;
}

/** Other controllers, such as the volume binder, also write to the PersistentVolume, so conflicts are retried. */
const TRIES = 10;
const RETRY_MS = 50;

export function createVolumeHolding(options: VolumeHoldingOptions): VolumeHolding {
  const { nodeName, objects, clock } = options;
  /** `next` gives the new list of holders, or the reason for a refusal. */
  const change = async (
    name: string,
    next: (holders: readonly string[]) => Result<readonly string[]>,
  ): Promise<Result<void>> => {
    for (let left = TRIES; ; left--) {
      const volume = objects.view.get('PersistentVolume', '', name);
      if (volume === undefined) return ok(undefined);
      const before = holdersOf(volume);
      const after = next(before);
      if (!after.ok) return after;
      if (after.value.join() === before.join()) return ok(undefined);
      const object = withHolders(volume, after.value);
      const written = await objects.write([{ type: 'update', kind: 'PersistentVolume', object }]);
      if (written.ok) return ok(undefined);
      if (written.error.code !== 'conflict' || left === 0) return written;
      await wait(clock, RETRY_MS);
    }
  };
  return {
    take: (name) =>
      change(name, (holders) => {
        if (holders.includes(nodeName)) return ok(holders);
        const volume = objects.view.get('PersistentVolume', '', name)!;
        const refusal = heldElsewhere(objects.view, volume, nodeName);
        if (refusal !== undefined) return failed(new SkeinError('conflict', refusal));
        return ok(isForManyNodes(volume) ? [...holders, nodeName] : [nodeName]);
      }),
    letGo: (name) => change(name, (holders) => ok(holders.filter((one) => one !== nodeName))),
  };
}
