// Wires the trash of volumes: the loop that empties it, its protocol between peers, and the API resources that read it.

import { spawnQueue } from '../../../runtime/index.ts';
import { startNodeTrash } from '../../node/storage/trash/node-trash.ts';
import { replicaOrigins } from '../../node/storage/trash/replica-origins.ts';
import { serveTrash } from '../../node/storage/trash/trash-protocol.ts';
import type { ExtraResources } from '../../api/extra-resources.ts';
import type { TrashDependencies } from '../../resources/storage/trash-access.ts';
import { trashResources } from '../../resources/storage/trash-resources.ts';
import { volumeReports } from '../../resources/storage/volume-reports.ts';
import type { RunningPeer } from '../feature.ts';

export interface StartedTrash {
  readonly resources: ExtraResources;
  readonly stopServing: () => void;
}

const resourcesOf = (deps: TrashDependencies): ExtraResources => [
  ...trashResources(deps),
  volumeReports(deps),
];

export function startVolumeTrash({ options, ports, parts, node }: RunningPeer): StartedTrash {
  const { system, mesh, store, objects } = parts;
  const { clock, random, pods } = ports;
  const shared = { nodeName: options.name, mesh, store, objects, clock, random };
  if (node === undefined)
    return { resources: resourcesOf({ ...shared, trash: undefined }), stopServing: () => {} };
  const { snapshotStore, replicaDevices } = pods;
  const trashes = [node.disk, snapshotStore, replicaDevices].flatMap((port) => port?.trash ?? []);
  const log = ports.log.child({ part: 'volumes' });
  const trash = startNodeTrash({ ...shared, trashes, replicaDevices, log }, system.spawn);
  if (replicaDevices !== undefined) {
    const origins = replicaOrigins({ ...shared, view: objects.view, trash: replicaDevices.trash });
    spawnQueue(system.spawn, 'replica-origins', origins);
  }
  return { resources: resourcesOf({ ...shared, trash }), stopServing: serveTrash(mesh, trash) };
}
