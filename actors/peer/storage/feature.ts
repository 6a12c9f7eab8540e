// The storage feature: binds claims to volumes, provisions local volumes, and mounts volumes for this node's pods.

import { createNodeVolumes } from '../../node/containers/volumes/node-volumes.ts';
import { localProvisioner } from '../../node/storage/local/local-provisioner.ts';
import { volumeReplicasRule } from '../../objects/storage/replica-decisions.ts';
import { bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { storageClassBootstrap } from '../../zone/storage/class-bootstrap.ts';
import { replicatedClassBootstrap } from '../../zone/storage/replicated/class-bootstrap.ts';
import { snapshotRule } from '../../zone/storage/snapshots/definitions-bootstrap.ts';
import { storageDuties } from '../../zone/storage/storage-duties.ts';
import { signersBy } from '../containers/pod-signers.ts';
import type { Feature } from '../feature.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts, NodeParts } from '../peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';
import { openAttachedVolumes } from './volume-attachers.ts';
import { openVolumeReplicas } from './volume-replicas.ts';

export const storageFeature: Feature = {
  duties: ({ parts }) => storageDuties(parts.store, parts.objects),
  recordRules: ({ view }) => [
    bootstrapRule(storageClassBootstrap),
    bootstrapRule(replicatedClassBootstrap),
    volumeReplicasRule(view),
    snapshotRule,
  ],
  start: ({ options: { name: nodeName }, parts: { system, store, objects }, node }) => {
    if (node === undefined) return {};
    const { disk, volumes } = node;
    const provisioning = { nodeName, objects, store, disk, volumes };
    system.spawn('local-provisioner', localProvisioner, provisioning, supervision);
    return { stop: () => volumes.close() };
  },
};

export function openVolumes(
  { name: nodeName }: PeerOptions,
  ports: PeerPorts,
  deps: OpenedParts,
  { driver, addresses }: Pick<NodeParts, 'driver' | 'addresses'>,
): Pick<NodeParts, 'disk' | 'evacuateReplicas' | 'volumes'> {
  const { clock, random, log } = ports;
  const disk = ports.pods.createVolumeDisk(driver);
  const replicas = openVolumeReplicas(nodeName, ports, deps);
  const attached = openAttachedVolumes(nodeName, ports, deps, driver, replicas.bringers);
  const { createPodKey } = ports.pods;
  const volumes = createNodeVolumes({
    nodeName,
    hostIP: addresses.nodeAddress,
    objects: deps.objects.view,
    disk,
    ...(attached !== undefined && { attached }),
    ...(createPodKey !== undefined && { signers: signersBy(createPodKey, deps) }),
    signToken: ports.api.accountTokens.sign,
    isAgeing: ports.api.accountTokens.isAgeing,
    clock,
    random,
    log: log.child({ part: 'volumes' }),
  });
  return { disk, volumes, evacuateReplicas: replicas.leave };
}
