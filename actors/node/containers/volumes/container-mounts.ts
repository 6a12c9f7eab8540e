// Builds a container's mounts from its pod's volumes; subPaths cannot leave their volume.

import { posix } from 'node:path';
import type { Container, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isHostDevice } from '../../../kinds/pod/host-devices.ts';
import type { Mount } from '../driver/container-config.ts';
import type { PodContext } from '../manifest/container-environment.ts';
import { volumeImagesOf } from '../manifest/container-images.ts';
import { subPathsOf } from '../manifest/mount-sub-path.ts';
import type { ClaimPlan } from './claim-plan.ts';
import type { ClaimAccess, PodUser, VolumeDisk } from './volume-disk.ts';

/** A volume that is set up. */
export interface ReadyVolume {
  /** The size of the volume's generated files. */
  readonly fileBytes?: number;
  /** Whether the peer generates the volume's files, as from a ConfigMap. */
  readonly isGenerated?: boolean;
  /** The name of the PersistentVolume that the volume's claim was bound to. */
  readonly persistentVolume?: string | undefined;
  readonly path: string;
  readonly isReadOnly: boolean;
  /** Whether only pods use the volume's path. */
  readonly isOwned: boolean;
  /** Whether the volume is a block device instead of a directory. */
  readonly isDevice?: boolean;
  /** Whether the volume must be refreshed periodically. */
  readonly isRenewed?: boolean;
  readonly claim?: ClaimPlan;
  readonly isShared?: () => boolean;
}

export interface MountDependencies {
  readonly disk: VolumeDisk;
  readonly volumes: ReadonlyMap<string, ReadyVolume>;
  readonly user: PodUser | undefined;
  readonly context: PodContext;
}

/** Checks a claim's directory without changing its owner. */
const CHECK_ONLY: ClaimAccess = { trustsRoot: true, isShared: true };

/**
 * A container's mounts, except image volumes, which the driver mounts. Errors: not-found, invalid, unsupported, and
 * disk errors.
 */
export async function containerMounts(
  pod: Stored<'Pod'>,
  container: Container,
  sources: MountDependencies,
): Promise<Result<readonly Mount[]>> {
  const mounts: Mount[] = [];
  const generated = new Set<Mount>();
  for (const { name, devicePath } of container.volumeDevices ?? []) {
    const volume = sources.volumes.get(name);
    if (volume?.isDevice !== true)
      return wrongMode(name, 'is not a block device: use volumeMounts');
    const { path: hostPath, isReadOnly } = volume;
    mounts.push({ hostPath, containerPath: devicePath, isReadOnly, isDevice: true });
  }
  const images = volumeImagesOf(pod, container);
  const subPathOf = subPathsOf(pod, container, sources.context);
  for (const [i, wanted] of (container.volumeMounts ?? []).entries()) {
    if (images.some(({ volume }) => volume === wanted.name)) continue;
    const volume = sources.volumes.get(wanted.name);
    if (volume === undefined) {
      return failed(new SkeinError('not-found', `volume "${wanted.name}" is not prepared`));
    }
    if (volume.isDevice === true) {
      return wrongMode(wanted.name, 'is a block device: use volumeDevices');
    }
    // Checked before each start, because an engine creates a missing directory, and the container would find no data.
    if (volume.claim !== undefined) {
      const owner = sources.user && ownerOf(pod, wanted.name, sources.user);
      const isShared = volume.isShared?.() === true;
      const access = sources.user === undefined ? CHECK_ONLY : claimAccess(pod, owner, isShared);
      const opened = await sources.disk.openClaim(pod.metadata.uid, volume.claim, access);
      if (!opened.ok) return opened;
    }
    const path = await pathOf(pod, container, subPathOf(wanted), i, volume, sources);
    if (!path.ok) return path;
    mounts.push({
      hostPath: path.value,
      containerPath: wanted.mountPath,
      isReadOnly: volume.isReadOnly || wanted.readOnly === true,
      isOwned: volume.isOwned,
      propagation: propagationOf(wanted),
      ...(isHostDevice(pod, wanted) && { isDevice: true }),
    });
    if (volume.isGenerated === true) generated.add(mounts.at(-1)!);
  }
  for (const inner of mounts) {
    const outer = enclosingMount(mounts, inner);
    if (outer === undefined || !generated.has(outer)) continue;
    const path = posix.join(outer.hostPath, posix.relative(pathIn(outer), pathIn(inner)));
    const made = await sources.disk.makeMountPoint(path, inner.hostPath);
    if (!made.ok) return made;
  }
  return ok(mounts);
}

const pathIn = ({ containerPath }: Mount): string => posix.resolve('/', containerPath);

/** The deepest mount that contains the mount point of another. */
const enclosingMount = (mounts: readonly Mount[], inner: Mount): Mount | undefined =>
  mounts
    .filter((outer) => pathIn(inner).startsWith(`${pathIn(outer)}/`))
    .toSorted((one, other) => pathIn(other).length - pathIn(one).length)[0];

/**
 * The owner for a claim's files: the user that the containers mounting it run as, which is the pod's user unless they
 * set `runAsUser`. Undefined if they run as different users, since each user would take the files from the others.
 */
function ownerOf({ spec }: Stored<'Pod'>, volume: string, own: PodUser): PodUser | undefined {
  const whole = spec?.securityContext;
  const users = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    .filter(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => name === volume))
    .map(({ securityContext }) => ({
      uid: securityContext?.runAsUser ?? whole?.runAsUser ?? own.uid,
      gid: securityContext?.runAsGroup ?? whole?.runAsGroup ?? own.gid,
    }));
  const [first] = users;
  if (first === undefined || users.some(({ uid }) => uid === own.uid)) return own;
  return users.every(({ uid }) => uid === first.uid) ? first : undefined;
}

const wrongMode = (name: string, why: string): Result<never> =>
  failed(new SkeinError('invalid', `volume "${name}" ${why}`));

export const claimAccess = (
  { spec, status }: Stored<'Pod'>,
  user: PodUser | undefined,
  isShared: boolean,
): ClaimAccess => ({
  group: spec?.securityContext?.fsGroup,
  trustsRoot: spec?.securityContext?.fsGroupChangePolicy === 'OnRootMismatch',
  user,
  isShared,
  hasStarted: [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ containerID = '' }) => containerID !== '',
  ),
});

async function pathOf(
  pod: Stored<'Pod'>,
  container: Container,
  wanted: Result<string>,
  index: number,
  volume: ReadyVolume,
  { disk }: MountDependencies,
): Promise<Result<string>> {
  if (!wanted.ok) return wanted;
  if (wanted.value === '') return ok(volume.path);
  const mount = {
    podUid: pod.metadata.uid,
    name: `${container.name}-${index}`,
    isGenerated: volume.isGenerated === true,
  };
  return disk.subPath(volume.path, wanted.value, mount);
}

function propagationOf({ mountPropagation }: VolumeMount): NonNullable<Mount['propagation']> {
  if (mountPropagation === 'Bidirectional') return 'both';
  return mountPropagation === 'HostToContainer' ? 'to-container' : 'none';
}
