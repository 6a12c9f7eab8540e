// Lists the attachers of this machine's volume types: DRBD, NFS, iSCSI and CSI.

import { ok } from '../../../runtime/index.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import type { ContainerDriver } from '../../node/containers/driver/container-driver.ts';
import { createCsiNode } from '../../node/storage/csi/csi-node.ts';
import { createCsiVolumes, type CsiVolumesOptions } from '../../node/storage/csi/csi-volumes.ts';
import { createAttachedVolumes } from '../../node/containers/volumes/attached-volumes.ts';
import type { AttachedVolumes } from '../../node/containers/volumes/attached-volumes.ts';
import { createIscsiVolumes } from '../../node/storage/iscsi/iscsi-volumes.ts';
import { createLocalDevices } from '../../node/storage/local/local-devices.ts';
import { createNfsVolumes } from '../../node/storage/nfs/nfs-volumes.ts';
import { createPodTokens } from '../../node/containers/volumes/pod-tokens.ts';
import { createVolumeHolding } from '../../node/containers/volumes/volume-holding.ts';
import type { VolumeAttacher } from '../../objects/storage/volume-attacher.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';

/** Undefined where volumes are only directories of the machine. */
export function openAttachedVolumes(
  nodeName: string,
  ports: PeerPorts,
  { objects }: OpenedParts,
  driver: ContainerDriver,
  others: readonly VolumeAttacher[],
): AttachedVolumes | undefined {
  const { clock, random, pods } = ports;
  const {
    attachedVolumes: records,
    blockDevices,
    createVolumeMounts,
    iscsiDisks: disks,
    openStorageDrivers,
  } = pods;
  if (records === undefined) return undefined;
  const bringers: VolumeAttacher[] = [...others];
  const holding = createVolumeHolding({ nodeName, objects, clock });
  const mounts = createVolumeMounts?.(driver);
  if (mounts !== undefined) bringers.push(createNfsVolumes(mounts));
  if (mounts !== undefined && disks !== undefined && blockDevices !== undefined) {
    bringers.push(
      createIscsiVolumes({ ...blockDevices, view: objects.view, disks, mounts, holding }),
    );
    bringers.push(createLocalDevices({ ...blockDevices, mounts }));
  }
  const storage = openStorageDrivers?.();
  if (storage !== undefined) {
    bringers.push(
      createCsiVolumes({
        nodeName,
        objects,
        drivers: storage.open(createCsiNode({ nodeName, objects, clock, random })),
        directories: storage.directories,
        holding,
        tokensFor: tokensForDrivers(nodeName, ports, objects),
      }),
    );
  }
  return createAttachedVolumes(bringers, records);
}

const SHORTEST_SECONDS = 600;
const USUAL_SECONDS = 3_600;

/**
 * Returns the status of a TokenRequest for each audience. The tokens are signed again each time, so that they have
 * their full lifetime.
 */
const tokensForDrivers =
  (
    nodeName: string,
    { api, clock, random }: PeerPorts,
    { view }: OpenedParts['objects'],
  ): CsiVolumesOptions['tokensFor'] =>
  async (pod, requests) => {
    const { sign } = api.accountTokens;
    const issued: Record<string, { readonly token: string; readonly expirationTimestamp: string }> =
      {};
    for (const { audience, expirationSeconds = USUAL_SECONDS } of requests) {
      const seconds = Math.max(expirationSeconds, SHORTEST_SECONDS);
      const endMs = clock.wallMs() + seconds * 1_000;
      const tokens = createPodTokens({ sign, objects: view, nodeName, clock, random });
      const token = await tokens.tokenFor(pod, { audience, seconds });
      if (!token.ok) return token;
      issued[audience] = { token: token.value, expirationTimestamp: timestamp(endMs) };
    }
    return ok(JSON.stringify(issued));
  };
