// Starts the actor for this machine's DRBD volume replicas, which also attaches them for pods.

import { ok, type Result } from '../../../runtime/index.ts';
import { replicasActor } from '../../node/storage/drbd/replicas-actor.ts';
import { createDrbdAttacher } from '../../node/storage/drbd/drbd-attacher.ts';
import type { VolumeAttacher } from '../../objects/storage/volume-attacher.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

export interface VolumeReplicas {
  readonly bringers: readonly VolumeAttacher[];
  /** Removes this machine's replicas, once another machine has the data. */
  readonly leave: () => Promise<Result<void>>;
}

/** Does nothing if the machine has no DRBD adapter. */
export function openVolumeReplicas(
  node: string,
  { pods: { replicaDevices: devices } }: PeerPorts,
  { system, store, objects }: OpenedParts,
): VolumeReplicas {
  if (devices === undefined) return { bringers: [], leave: () => Promise.resolve(ok(undefined)) };
  const args = { node, store, objects, devices };
  const keeper = system.spawn('copies', replicasActor, args, supervision);
  const attacher = createDrbdAttacher(
    (volume, desired) =>
      new Promise<Result<void>>((settle) =>
        keeper.tell({ type: 'set-desired', volume, desired, settle }),
      ),
  );
  return {
    bringers: [attacher],
    leave: () => new Promise((settle) => keeper.tell({ type: 'leave', settle })),
  };
}
