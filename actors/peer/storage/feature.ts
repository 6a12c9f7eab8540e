// The storage feature: binds claims to volumes, provisions local volumes, and mounts volumes for this node's pods.

import { spawnQueue } from '../../../runtime/index.ts';
import { createNodeVolumes } from '../../node/containers/volumes/node-volumes.ts';
import { localProvisioner } from '../../node/storage/local/local-provisioner.ts';
import { directoryBackend } from '../../node/storage/local/volume-backend.ts';
import { geoBackend } from '../../node/storage/geo/geo-backend.ts';
import { spaceGuard } from '../../node/storage/geo/space-guard.ts';
import { geoCapability } from '../../node/storage/geo/geo-capability.ts';
import { volumeReplicasRule } from '../../objects/storage/replica-decisions.ts';
import { trashSettingsRule } from '../../objects/storage/trash-settings.ts';
import { bootstrapRule } from '../../zone/duties/bootstrap-controller.ts';
import { storageClassBootstrap } from '../../zone/storage/class-bootstrap.ts';
import { geoClassBootstrap } from '../../zone/storage/geo-class-bootstrap.ts';
import { replicatedClassBootstrap } from '../../zone/storage/replicated/class-bootstrap.ts';
import { snapshotRule } from '../../zone/storage/snapshots/definitions-bootstrap.ts';
import { storageDuties } from '../../zone/storage/storage-duties.ts';
import { signersBy } from '../pod-signers.ts';
import type { Feature } from '../feature.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';
import { openGeoVolumes, replicateGeoVolumes } from './geo-volumes.ts';
import { openAttachedVolumes } from './volume-attachers.ts';
import { openVolumeReplicas } from './volume-replicas.ts';
import { startVolumeTrash } from './volume-trash.ts';
import type { Ruleset } from '../../node/routing/nftables/ruleset.ts';

export const storageFeature: Feature = {
  duties: ({ parts }) => storageDuties(parts.store, parts.objects),
  recordRules: ({ view }) => [
    bootstrapRule(storageClassBootstrap),
    bootstrapRule(replicatedClassBootstrap),
    bootstrapRule(geoClassBootstrap),
    volumeReplicasRule(view),
    snapshotRule,
    trashSettingsRule,
  ],
  start: (peer) => {
    const {
      options: { name: nodeName },
      ports,
      parts: { system, store, objects },
      node,
    } = peer;
    const stopReplication = replicateGeoVolumes(peer);
    const { resources, stopServing } = startVolumeTrash(peer);
    const prepareStop = (): void => {
      stopReplication();
      stopServing();
    };
    if (node === undefined) return { resources, prepareStop };
    const { disk, volumes } = node;
    const provisioning = { nodeName, objects, store, volumes };
    spawnQueue(
      system.spawn,
      'local-provisioner',
      localProvisioner({ ...provisioning, backend: directoryBackend(disk) }),
    );
    const { snapshotStore: snapshots } = ports.pods;
    if (snapshots !== undefined) {
      const backend = geoBackend(snapshots);
      system.spawn('geo-space-guard', spaceGuard, { nodeName, objects, snapshots }, supervision);
      spawnQueue(system.spawn, 'geo-provisioner', localProvisioner({ ...provisioning, backend }));
      system.spawn(
        'geo-capability',
        geoCapability,
        { nodeName, objects, store, snapshots },
        supervision,
      );
    }
    return {
      resources,
      prepareStop,
      stop: async ({ endPods }) => {
        if (endPods) await snapshots?.unmountAll();
        await volumes.close();
      },
    };
  },
};

export function openVolumes(
  { name: nodeName }: PeerOptions,
  ports: PeerPorts,
  deps: OpenedParts,
  { driver, addresses }: Pick<NodeParts, 'driver' | 'addresses'>,
  rules: Promise<Ruleset | undefined>,
): Pick<NodeParts, 'disk' | 'evacuateReplicas' | 'volumes' | 'geoVolumes'> {
  const { clock, random, log } = ports;
  const disk = ports.pods.createVolumeDisk(driver);
  const replicas = openVolumeReplicas(nodeName, ports, deps, rules);
  const geoVolumes = openGeoVolumes(ports, deps);
  const attachers = [
    ...replicas.bringers,
    ...(geoVolumes === undefined ? [] : [geoVolumes.attacher]),
  ];
  const attached = openAttachedVolumes(nodeName, ports, deps, driver, attachers);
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
  return { disk, volumes, geoVolumes, evacuateReplicas: replicas.leave };
}
