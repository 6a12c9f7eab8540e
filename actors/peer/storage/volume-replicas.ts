// Starts the keeper of this machine's copies of replicated volumes, which brings them to pods.

import { ok } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { copiesActor } from '../../node/storage/drbd/replicas-actor.ts';
import { createCopiesBringer } from '../../node/storage/drbd/drbd-attacher.ts';
import type { VolumeBringer } from '../../objects/storage/volume-attacher.ts';
import type { OpenedParts } from '../peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

export interface Copies {
  readonly bringers: readonly VolumeBringer[];
  /** Takes away what this machine has of them, once another one has the data. */
  readonly leave: () => Promise<Result<void>>;
}

/** There are none where no machine is real. */
export function openCopies(
  node: string,
  { pods: { copies: devices } }: PeerPorts,
  { system, store, objects }: OpenedParts,
): Copies {
  if (devices === undefined) return { bringers: [], leave: () => Promise.resolve(ok(undefined)) };
  const args = { node, store, objects, devices };
  const keeper = system.spawn('copies', copiesActor, args, supervision);
  const bringer = createCopiesBringer(
    (volume, wish) =>
      new Promise<Result<void>>((settle) => keeper.tell({ type: 'wish', volume, wish, settle })),
  );
  return {
    bringers: [bringer],
    leave: () => new Promise((settle) => keeper.tell({ type: 'leave', settle })),
  };
}
