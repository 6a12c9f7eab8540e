// Stages and publishes CSI volumes, in the steps that the Container Storage Interface specifies.
//
//   attached (by the zone) --> staged, once for this node --> published, for each pod
//   the last pod ends: unpublished --> unstaged --> detached (by the zone)

import type { CSIVolumeSource } from 'kubernetes-types/core/v1.d.ts';
import { failedWith, ok, type Result } from '../../../../runtime/index.ts';
import { hash64 } from '../../../kinds/values/stable-hash.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Objects } from '../../../objects/objects.ts';
import { attachmentName, needsAttachment } from '../../../objects/storage/volume-attachments.ts';
import type {
  RequestedVolume,
  AttachedPath,
  AttachedVolume,
  VolumeAttacher,
} from '../../../objects/storage/volume-attacher.ts';
import { heldElsewhere, isForManyNodes } from '../../../objects/storage/volume-holders.ts';
import type { VolumeHolding } from '../../containers/volumes/volume-holding.ts';
import { secretsOf } from '../../containers/volumes/volume-secrets.ts';
import { growFileSystem } from './claim-growth.ts';
import type { CsiDriver, CsiDrivers, DriverDirectories } from './csi-driver.ts';
import { podPath, sha256, stagePath } from './driver-paths.ts';
import { capabilityOf, groupPolicy, podInfo } from './driver-request.ts';

export interface CsiVolumesOptions {
  readonly nodeName: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly drivers: CsiDrivers;
  readonly directories: DriverDirectories;
  readonly holding: VolumeHolding;
  /** The ServiceAccount tokens that the CSI driver requests for the pod, as JSON by audience. */
  readonly tokensFor: (
    pod: Stored<'Pod'>,
    requests: readonly { readonly audience: string; readonly expirationSeconds?: number }[],
  ) => Promise<Result<string>>;
}

type Texts = Readonly<Record<string, string>>;

export function createCsiVolumes(options: CsiVolumesOptions): VolumeAttacher {
  const { nodeName, objects, drivers, directories, holding } = options;
  const { view } = objects;
  const { root } = directories;

  const driverOf = ({ details: { driver = '' } }: AttachedVolume): Result<CsiDriver> => {
    const found = drivers.find(driver);
    const why = `the driver ${driver} is not registered on node ${nodeName}: check its pods, and run the peer with --device-drivers`;
    return found === undefined ? failedWith('unavailable', why) : ok(found);
  };

  /** The VolumeAttachment for this node; undefined if the CSI driver needs no attachment. */
  const attachmentOf = (
    volume: Stored<'PersistentVolume'>,
  ): Result<Stored<'VolumeAttachment'> | undefined> => {
    if (!needsAttachment(view, volume)) return ok(undefined);
    const found = view.get('VolumeAttachment', '', attachmentName(volume, nodeName));
    const isEnding = found?.metadata.deletionTimestamp !== undefined;
    if (found?.status?.attached === true && !isEnding) return ok(found);
    const attachError = found?.status?.attachError?.message;
    const name = `volume "${volume.metadata.name}"`;
    const waits =
      attachError === undefined
        ? `${name} is not attached to node ${nodeName} yet: waiting for the attacher of ${volume.spec?.csi?.driver}`
        : `${name} cannot be attached to node ${nodeName}: ${attachError}`;
    return failedWith('not-found', heldElsewhere(view, volume, nodeName) ?? waits);
  };

  /** The volume fields common to all CSI calls that mount something. */
  const requestFor = (asked: RequestedVolume, driver: CsiDriver) => {
    const { csi } = asked.volume?.spec ?? {};
    const attachment = asked.volume && attachmentOf(asked.volume);
    if (attachment?.ok === false) return attachment;
    return ok({
      publishContext: attachment?.value?.status?.attachmentMetadata ?? {},
      volumeCapability: capabilityOf(asked, driver),
      volumeContext: (csi ?? asked.source.csi)?.volumeAttributes ?? {},
    });
  };

  const stage = async (
    volume: AttachedVolume,
    asked: RequestedVolume,
    driver: CsiDriver,
  ): Promise<Result<unknown>> => {
    const secrets = secretsOf(view, asked.volume?.spec?.csi?.nodeStageSecretRef);
    if (!secrets.ok) return secrets;
    const request = requestFor(asked, driver);
    if (!request.ok) return request;
    const stagingTargetPath = stagePath(root, volume);
    const made = await directories.make(stagingTargetPath);
    if (!made.ok) return made;
    return driver.call('NodeStageVolume', {
      ...request.value,
      volumeId: volume.details['handle'],
      stagingTargetPath,
      secrets: secrets.value,
    });
  };

  /** Includes the pod information that the driver's CSIDriver object asks for. */
  const publicationFor = async (
    asked: RequestedVolume,
    context: Texts,
  ): Promise<Result<{ readonly volumeContext: Texts; readonly secrets: Texts }>> => {
    const inline = asked.volume === undefined ? asked.source.csi : undefined;
    const reference = (inline ?? asked.volume?.spec?.csi)?.nodePublishSecretRef;
    const namespace = inline === undefined ? undefined : asked.pod.metadata.namespace;
    const secrets = secretsOf(view, reference, namespace);
    if (!secrets.ok) return secrets;
    const { spec } = view.get('CSIDriver', '', asked.source.csi?.driver ?? '') ?? {};
    const info = spec?.podInfoOnMount === true ? podInfo(asked) : {};
    const volumeContext = { ...context, ...info };
    const requests = spec?.tokenRequests ?? [];
    if (requests.length === 0) return ok({ volumeContext, secrets: secrets.value });
    const tokens = await options.tokensFor(asked.pod, requests);
    if (!tokens.ok) return tokens;
    const tokenContext = { 'csi.storage.k8s.io/serviceAccount.tokens': tokens.value };
    const { serviceAccountTokenInSecrets: isSecret } = spec as {
      readonly serviceAccountTokenInSecrets?: boolean;
    };
    return isSecret === true
      ? ok({ volumeContext, secrets: { ...secrets.value, ...tokenContext } })
      : ok({ volumeContext: { ...volumeContext, ...tokenContext }, secrets: secrets.value });
  };

  const publish = async (
    volume: AttachedVolume,
    asked: RequestedVolume,
    driver: CsiDriver,
  ): Promise<Result<string>> => {
    const request = requestFor(asked, driver);
    if (!request.ok) return request;
    const own = await publicationFor(asked, request.value.volumeContext);
    if (!own.ok) return own;
    const targetPath = podPath(root, volume, asked.pod.metadata.uid);
    const made = await directories.make(parentOf(targetPath));
    if (!made.ok) return made;
    const isStaged = asked.volume !== undefined && driver.can.has('STAGE_UNSTAGE_VOLUME');
    const published = await driver.call('NodePublishVolume', {
      ...request.value,
      ...own.value,
      volumeId: volume.details['handle'],
      stagingTargetPath: isStaged ? stagePath(root, volume) : '',
      targetPath,
      readonly: asked.isReadOnly || readsOnly(asked),
    });
    return published.ok ? ok(targetPath) : published;
  };

  const grow = (volume: AttachedVolume, asked: RequestedVolume, driver: CsiDriver) =>
    growFileSystem(objects, asked, driver, {
      volumePath: podPath(root, volume, asked.pod.metadata.uid),
      stagingTargetPath: driver.can.has('STAGE_UNSTAGE_VOLUME') ? stagePath(root, volume) : '',
    });

  return {
    name: 'csi',
    volumeFor: (asked) => {
      if (asked.source.csi === undefined) return undefined;
      const { volume } = asked;
      if (volume === undefined) return inlineVolume(asked, asked.source.csi);
      const attachment = attachmentOf(volume);
      if (!attachment.ok) return attachment;
      const { driver = '', volumeHandle = '' } = volume.spec?.csi ?? {};
      const isHeld = attachment.value !== undefined || !isForManyNodes(volume);
      return ok({
        id: `csi-${hash64(`${driver}\n${volumeHandle}`)}`,
        details: {
          driver,
          handle: volumeHandle,
          volume: volume.metadata.name,
          mode: volume.spec?.volumeMode === 'Block' ? 'block' : 'mount',
          // If the volume is attached again, existing mounts here are stale.
          attachment: attachment.value?.metadata.uid ?? '',
          isHeld: String(isHeld),
        },
      });
    },
    attach: async (volume, asked) => {
      const location = { path: '', isOwned: false };
      if (volume.details['mode'] === 'inline') return ok(location);
      const driver = driverOf(volume);
      if (!driver.ok) return driver;
      if (volume.details['isHeld'] === 'true') {
        const taken = await holding.take(volume.details['volume'] ?? '');
        if (!taken.ok) return taken;
      }
      if (!driver.value.can.has('STAGE_UNSTAGE_VOLUME')) return ok(location);
      const staged = await stage(volume, asked, driver.value);
      return staged.ok ? ok(location) : staged;
    },
    takeAway: async (volume) => {
      const { mode, handle, isHeld, volume: name = '' } = volume.details;
      if (mode === 'inline') return ok(undefined);
      const driver = driverOf(volume);
      if (!driver.ok) return driver;
      const stagingTargetPath = stagePath(root, volume);
      if (driver.value.can.has('STAGE_UNSTAGE_VOLUME')) {
        const request = { volumeId: handle, stagingTargetPath };
        const done = doneIfUnknown(await driver.value.call('NodeUnstageVolume', request));
        if (!done.ok) return done;
      }
      const removed = await directories.remove(stagingTargetPath);
      if (!removed.ok) return removed;
      return isHeld === 'true' ? holding.letGo(name) : ok(undefined);
    },
    perPod: {
      open: async (volume, asked): Promise<Result<AttachedPath>> => {
        const driver = driverOf(volume);
        if (!driver.ok) return driver;
        const published = await publish(volume, asked, driver.value);
        if (!published.ok) return published;
        const grown = await grow(volume, asked, driver.value);
        if (!grown.ok) return grown;
        const path = published.value;
        if (volume.details['mode'] === 'block') return ok({ path, isOwned: false, isDevice: true });
        const described = view.get('CSIDriver', '', driver.value.name);
        const policy = groupPolicy(asked, described, driver.value);
        return ok({
          path,
          isOwned: policy === 'disk',
          takesGroup: policy === 'elsewhere',
          isRenewed: described?.spec?.requiresRepublish === true,
        });
      },
      close: async (volume, { podUid }) => {
        const driver = driverOf(volume);
        if (!driver.ok) return driver;
        const targetPath = podPath(root, volume, podUid);
        const request = { volumeId: volume.details['handle'], targetPath };
        const done = doneIfUnknown(await driver.value.call('NodeUnpublishVolume', request));
        return done.ok ? directories.remove(targetPath) : done;
      },
      refresh: async (volume, asked, { isRenewed = false }) => {
        const driver = driverOf(volume);
        if (!driver.ok) return driver;
        const published = isRenewed ? await publish(volume, asked, driver.value) : ok('');
        return published.ok ? grow(volume, asked, driver.value) : published;
      },
    },
    close: drivers.close,
  };

  /** An ephemeral inline volume, which lives as long as its pod. */
  function inlineVolume(
    { pod, name }: RequestedVolume,
    { driver }: Pick<CSIVolumeSource, 'driver'>,
  ): Result<AttachedVolume> {
    const modes = view.get('CSIDriver', '', driver)?.spec?.volumeLifecycleModes ?? [];
    if (!modes.includes('Ephemeral')) {
      const message = `the driver ${driver} does not support ephemeral inline volumes (volumeLifecycleModes of its CSIDriver): use a claim`;
      return failedWith('invalid', message);
    }
    const handle = `csi-${sha256(`${pod.metadata.uid}${name}`)}`;
    const details = { driver, handle, volume: name, mode: 'inline' };
    return ok({ id: `csi-${hash64(`${driver}\n${handle}`)}`, details });
  }
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

const readsOnly = ({ source, volume }: RequestedVolume): boolean => {
  const { readOnly } = (source.csi ?? {}) as { readonly readOnly?: boolean };
  const modes = volume?.spec?.accessModes ?? [];
  return readOnly === true || (modes.length > 0 && modes.every((mode) => mode === 'ReadOnlyMany'));
};

/** Treats not-found as success: a volume that the CSI driver does not know is not mounted. */
const doneIfUnknown = (done: Result<unknown>): Result<unknown> =>
  !done.ok && done.error.code === 'not-found' ? ok(undefined) : done;
