// Starts the actor for this machine's DRBD volume replicas, which also attaches them for pods.

import { ok, type Result } from '../../../runtime/index.ts';
import { replicasActor } from '../../node/storage/drbd/replicas-actor.ts';
import { createDrbdAttacher } from '../../node/storage/drbd/drbd-attacher.ts';
import type { VolumeAttacher } from '../../objects/storage/volume-attacher.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';
import type { Ruleset } from '../../node/routing/nftables/ruleset.ts';
import { sealReplicas } from '../../node/routing/pod-network/replica-encryption.ts';
import type { ReplicaDevices } from '../../node/storage/drbd/replica-devices.ts';

export interface VolumeReplicas {
  readonly bringers: readonly VolumeAttacher[];
  /** Removes this machine's replicas, once another machine has the data. */
  readonly leave: () => Promise<Result<void>>;
}

/** Does nothing if the machine has no DRBD adapter. */
export function openVolumeReplicas(
  node: string,
  { pods: { replicaDevices: devices }, services }: PeerPorts,
  { system, store, objects }: OpenedParts,
  rules: Promise<Ruleset | undefined>,
): VolumeReplicas {
  if (devices === undefined) return { bringers: [], leave: () => Promise.resolve(ok(undefined)) };
  // A peer without a cluster network of its own sends no packets.
  const seal =
    services.clusterNetwork &&
    rules.then((opened) =>
      sealReplicas({ store, view: objects.view, rules: opened, address: devices.address }),
    );
  const act: ReplicaDevices['act'] = async (replica, step) => {
    const sealed = step.type === 'connect' ? await (await seal)?.protect(step.to) : undefined;
    return sealed?.ok === false ? sealed : devices.act(replica, step);
  };
  const args = { node, store, objects, devices: { ...devices, act } };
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
