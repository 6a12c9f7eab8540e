// What the test driver answers to the calls of the Container Storage Interface, at one machine.

import { status } from '@grpc/grpc-js';
import type { Given } from '../../actors/node/containers/cri/cri-client.ts';
import type {
  CsiCalls,
  Volume,
  VolumeCapability,
} from '../../actors/node/storage/csi/messages.generated.ts';
import { bind, freeLoops, loopFor, unbind } from './driver-mounts.ts';
import type { DriverStore, DriverVolume } from './driver-store.ts';

export interface DriverMachine {
  readonly name: string;
  readonly store: DriverStore;
  readonly nodeId: string;
  /** All machines that there are. */
  readonly nodeIds: readonly string[];
  readonly volumeLimit?: number;
  readonly topology?: Readonly<Record<string, string>>;
}

export class DriverError extends Error {
  readonly code: status;
  constructor(code: status, details: string) {
    super(details);
    this.code = code;
  }
}

export type DriverAnswers = {
  readonly [Name in keyof CsiCalls]: (
    request: CsiCalls[Name]['request'],
  ) => Promise<Given<CsiCalls[Name]['response']>> | Given<CsiCalls[Name]['response']>;
};

const USUAL_BYTES = 1 << 20;

const demand = (values: Readonly<Record<string, unknown>>): void => {
  for (const [name, value] of Object.entries(values)) {
    const isMissing = value === '' || value === null || value === undefined;
    if (isMissing || (Array.isArray(value) && value.length === 0)) {
      throw new DriverError(status.INVALID_ARGUMENT, `${name} is missing`);
    }
  }
};

const isBlock = (capabilities: readonly (VolumeCapability | null)[]): boolean =>
  capabilities.some((capability) => capability?.block !== undefined);

export function driverAnswers(machine: DriverMachine): DriverAnswers {
  const { name, store, nodeId, nodeIds, volumeLimit = 0, topology = {} } = machine;
  const { volumes, snapshots } = store;
  const volumeOf = (id: string): DriverVolume => {
    demand({ volumeId: id });
    const volume = volumes.get(id);
    if (volume === undefined) throw new DriverError(status.NOT_FOUND, `no volume ${id}`);
    return volume;
  };
  const told = (volume: DriverVolume): Given<Volume> => ({
    volumeId: volume.id,
    capacityBytes: volume.bytes,
    volumeContext: { from: name },
    accessibleTopology: Object.keys(topology).length === 0 ? [] : [{ segments: topology }],
  });
  const wrong = (code: status, details: string): never => {
    throw new DriverError(code, details);
  };

  return {
    GetPluginInfo: () => ({ name, vendorVersion: '1' }),
    GetPluginCapabilities: () => ({ capabilities: [{ service: { type: 'CONTROLLER_SERVICE' } }] }),
    Probe: () => ({ ready: { value: true } }),

    ControllerGetCapabilities: () => ({
      capabilities: (
        [
          'CREATE_DELETE_VOLUME',
          'PUBLISH_UNPUBLISH_VOLUME',
          'CREATE_DELETE_SNAPSHOT',
          'CLONE_VOLUME',
          'EXPAND_VOLUME',
        ] as const
      ).map((type) => ({ rpc: { type } })),
    }),
    CreateVolume: ({ name: wanted, capacityRange, volumeCapabilities, volumeContentSource }) => {
      demand({ name: wanted, volumeCapabilities });
      const bytes = capacityRange?.requiredBytes || USUAL_BYTES;
      const known = [...volumes.values()].find((one) => one.name === wanted);
      if (known !== undefined && known.bytes !== bytes) {
        return wrong(status.ALREADY_EXISTS, `${wanted} has another size`);
      }
      const { snapshot, volume } = volumeContentSource ?? {};
      const copied = snapshot && snapshots.get(snapshot.snapshotId);
      if (snapshot !== undefined && copied === undefined) {
        return wrong(status.NOT_FOUND, `no snapshot ${snapshot.snapshotId}`);
      }
      const source = copied ?? (volume && volumeOf(volume.volumeId));
      const made = known ?? store.makeVolume(wanted, bytes, isBlock(volumeCapabilities), source);
      return {
        volume: {
          ...told(made),
          ...(volumeContentSource !== null && { contentSource: volumeContentSource }),
        },
      };
    },
    DeleteVolume: ({ volumeId }) => {
      demand({ volumeId });
      if ((volumes.get(volumeId)?.attached.size ?? 0) > 0) {
        return wrong(status.FAILED_PRECONDITION, `${volumeId} is attached`);
      }
      store.removeVolume(volumeId);
      return {};
    },
    ControllerPublishVolume: ({ volumeId, nodeId: at, volumeCapability, readonly: isReadOnly }) => {
      demand({ volumeId, nodeId: at, volumeCapability });
      const volume = volumeOf(volumeId);
      if (!nodeIds.includes(at)) return wrong(status.NOT_FOUND, `no node ${at}`);
      const before = volume.attached.get(at);
      if (before !== undefined && before.isReadOnly !== isReadOnly) {
        return wrong(status.ALREADY_EXISTS, 'it is attached in another way');
      }
      const isShared = volumeCapability?.accessMode?.mode.startsWith('MULTI_NODE') === true;
      if (!isShared && [...volume.attached.keys()].some((other) => other !== at)) {
        return wrong(status.FAILED_PRECONDITION, 'it is attached to another node');
      }
      volume.attached.set(at, { isReadOnly });
      return { publishContext: { attachedTo: at } };
    },
    ControllerUnpublishVolume: ({ volumeId, nodeId: at }) => {
      demand({ volumeId });
      const attached = volumes.get(volumeId)?.attached;
      if (at === '') attached?.clear();
      else attached?.delete(at);
      return {};
    },
    ValidateVolumeCapabilities: ({ volumeId, volumeCapabilities }) => {
      demand({ volumeId, volumeCapabilities });
      const isFit = volumeOf(volumeId).isBlock === isBlock(volumeCapabilities);
      return isFit ? { confirmed: { volumeCapabilities } } : { message: 'of the other kind' };
    },
    ListVolumes: () => ({ entries: [...volumes.values()].map((one) => ({ volume: told(one) })) }),
    GetCapacity: () => ({ availableCapacity: 1 << 30 }),
    CreateSnapshot: ({ name: wanted, sourceVolumeId }) => {
      demand({ name: wanted, sourceVolumeId });
      const known = [...snapshots.values()].find((one) => one.name === wanted);
      if (known !== undefined && known.volume !== sourceVolumeId) {
        return wrong(status.ALREADY_EXISTS, `${wanted} is of another volume`);
      }
      const { id, bytes } = known ?? store.makeSnapshot(wanted, volumeOf(sourceVolumeId));
      const creationTime = { seconds: Math.floor(Date.now() / 1_000), nanos: 0 };
      const snapshot = { snapshotId: id, sourceVolumeId, sizeBytes: bytes, creationTime };
      return { snapshot: { ...snapshot, readyToUse: true } };
    },
    DeleteSnapshot: ({ snapshotId }) => {
      demand({ snapshotId });
      store.removeSnapshot(snapshotId);
      return {};
    },
    ListSnapshots: () => ({ entries: [] }),
    ControllerExpandVolume: ({ volumeId, capacityRange }) => {
      demand({ volumeId, capacityRange });
      const volume = volumeOf(volumeId);
      store.growVolume(volume, capacityRange!.requiredBytes);
      return { capacityBytes: volume.bytes, nodeExpansionRequired: true };
    },

    NodeGetInfo: () => ({
      nodeId,
      maxVolumesPerNode: volumeLimit,
      accessibleTopology: { segments: topology },
    }),
    NodeGetCapabilities: () => ({
      capabilities: (['STAGE_UNSTAGE_VOLUME', 'EXPAND_VOLUME'] as const).map((type) => ({
        rpc: { type },
      })),
    }),
    NodeStageVolume: async ({ volumeId, stagingTargetPath, volumeCapability }) => {
      demand({ volumeId, stagingTargetPath, volumeCapability });
      const volume = volumeOf(volumeId);
      if (volume.isBlock) await loopFor(volume.path);
      else await bind(volume.path, stagingTargetPath);
      return {};
    },
    NodeUnstageVolume: async ({ volumeId, stagingTargetPath }) => {
      demand({ volumeId, stagingTargetPath });
      const volume = volumeOf(volumeId);
      if (volume.isBlock) await freeLoops(volume.path);
      await unbind(stagingTargetPath);
      return {};
    },
    NodePublishVolume: async (request) => {
      const { volumeId, targetPath, volumeCapability, volumeContext, stagingTargetPath } = request;
      demand({ volumeId, targetPath, volumeCapability });
      const isInline = volumeContext['csi.storage.k8s.io/ephemeral'] === 'true';
      if (isInline && !volumes.has(volumeId)) {
        const volume = store.makeVolume(volumeId, USUAL_BYTES, false);
        volumes.set(volumeId, volume);
      }
      const volume = volumeOf(volumeId);
      const isReadOnly = request.readonly;
      if (volume.isBlock) {
        await bind(await loopFor(volume.path), targetPath, { isDevice: true, isReadOnly });
      } else await bind(isInline ? volume.path : stagingTargetPath, targetPath, { isReadOnly });
      return {};
    },
    NodeUnpublishVolume: async ({ volumeId, targetPath }) => {
      demand({ volumeId, targetPath });
      const { id } = volumeOf(volumeId);
      await unbind(targetPath);
      // It was made for one pod.
      if (id !== volumeId) {
        store.removeVolume(id);
        volumes.delete(volumeId);
      }
      return {};
    },
    NodeGetVolumeStats: () => wrong(status.UNIMPLEMENTED, 'it counts nothing'),
    NodeExpandVolume: ({ volumeId, volumePath }) => {
      demand({ volumeId, volumePath });
      return { capacityBytes: volumeOf(volumeId).bytes };
    },
  };
}
