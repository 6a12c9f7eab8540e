// Attaches and mounts iSCSI volumes. A writable disk is on only one machine at a time.
//
//   first pod: this node is recorded as the holder --> logged in --> formatted, if empty --> mounted
//   last pod:  unmounted --> logged out --> recorded as free

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { RequestedVolume, VolumeAttacher } from '../../../objects/storage/volume-attacher.ts';
import { isForManyNodes } from '../../../objects/storage/volume-holders.ts';
import { mountDevice, type DeviceMounting } from '../local/device-mount.ts';
import type { IscsiDisks } from './iscsi-disk.ts';
import { chapOf, diskId, diskOf, secretOf } from './iscsi-request.ts';
import type { VolumeHolding } from '../../containers/volumes/volume-holding.ts';

export interface IscsiVolumesOptions extends DeviceMounting {
  readonly view: Pick<ObjectView, 'get' | 'list'>;
  readonly disks: IscsiDisks;
  readonly holding: VolumeHolding;
}

export function createIscsiVolumes(options: IscsiVolumesOptions): VolumeAttacher {
  const { view, disks, mounts, holding } = options;

  return {
    name: 'iscsi',
    volumeFor: (asked) => {
      const { source, volume } = asked;
      if (source.iscsi === undefined) return undefined;
      const disk = diskOf(asked, source.iscsi);
      if (!disk.ok) return disk;
      const { id, target, portals, isReadOnly } = disk.value;
      const secret = secretOf(asked, source.iscsi);
      return ok({
        id,
        details: {
          target,
          portals: portals.join(),
          // A pod must not get a disk that was opened with another pod's password.
          secret: secret === undefined ? '' : `${secret.namespace}/${secret.name}`,
          mode: `${volume?.spec?.volumeMode ?? 'Filesystem'},${isReadOnly ? 'ro' : 'rw'}`,
          held: volume === undefined || isForManyNodes(volume) ? '' : volume.metadata.name,
        },
      });
    },
    attach: async ({ details: { held = '' } }, asked) => {
      const source = asked.source.iscsi!;
      const disk = diskOf(asked, source);
      if (!disk.ok) return disk;
      const chap = chapOf(view, secretOf(asked, source));
      if (!chap.ok) return chap;
      const taken = held === '' ? withoutRival(view, asked) : await holding.take(held);
      if (!taken.ok) return taken;
      const device = await disks.connect({ ...disk.value, ...chap.value });
      if (!device.ok) return device;
      if (asked.volume?.spec?.volumeMode === 'Block') {
        return ok({ path: device.value, isDevice: true, isOwned: false });
      }
      const path = await mountDevice(options, {
        ...disk.value,
        device: device.value,
        fsType: source.fsType,
        options: asked.volume?.spec?.mountOptions,
      });
      return path.ok ? ok({ path: path.value, isOwned: !disk.value.isReadOnly }) : path;
    },
    takeAway: async ({ id, details: { target = '', held = '' } }) => {
      const unmounted = await mounts.unmount(id);
      if (!unmounted.ok) return unmounted;
      const left = await disks.disconnect({ id, target });
      return left.ok && held !== '' ? holding.letGo(held) : left;
    },
  };
}

/**
 * An inline volume has no PersistentVolume that records its holder, so the Pod objects serve as the record. Of two pods
 * that were scheduled one after the other, the later pod sees the earlier pod.
 */
function withoutRival(
  view: Pick<ObjectView, 'list'>,
  { pod, source, volume }: RequestedVolume,
): Result<void> {
  if (volume !== undefined || pod.status?.phase === 'Running') return ok(undefined);
  const own = source.iscsi!;
  const rival = view.list('Pod').find((other) => {
    const { nodeName = '', volumes = [] } = other.spec ?? {};
    if (nodeName === '' || nodeName === pod.spec?.nodeName || isPodTerminal(other)) return false;
    return volumes.some(
      ({ iscsi }) =>
        iscsi !== undefined &&
        diskId(iscsi) === diskId(own) &&
        !(iscsi.readOnly === true && own.readOnly === true),
    );
  });
  if (rival === undefined) return ok(undefined);
  const why = `a pod on node ${rival.spec?.nodeName} uses the same disk, and a writable disk can be attached to only one machine: delete one of the pods, or set readOnly on both`;
  return failed(new SkeinError('conflict', why));
}
