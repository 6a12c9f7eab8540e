// Plans how a pod's volume is provided on this machine, from the objects in the store. Pure.
//
//   empty    an emptyDir, removed with the pod
//   files    ConfigMaps, Secrets, tokens and downward API fields as files, all replaced at once when they change
//   host     a hostPath, checked but not changed
//   claim    a directory that outlives the pod
//   brought  a volume that this machine must attach first, such as an NFS export

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { AttachmentPlan } from './attached-volumes.ts';
import { boundClaim, claimPlan, type ClaimPlan } from './claim-plan.ts';
import { configMapFiles } from './config-map-files.ts';
import { downwardFiles } from './downward-files.ts';
import { emptyPlan, type EmptyPlan } from './empty-plan.ts';
import type { HostPathType } from './host-path-type.ts';
import { projectedFiles } from './projected-files.ts';
import { secretFiles } from './secret-files.ts';
import type { VolumeFile, VolumeDependencies } from './volume-file.ts';
import { fileOwnerOf } from '../../../kinds/pod/file-owners.ts';

export interface FilesPlan {
  readonly type: 'files';
  readonly files: readonly VolumeFile[];
  /**
   * Whether the files are secret: stored in memory if this machine allows it, and hidden from other users in any case.
   */
  readonly isSecret: boolean;
}

export interface HostPlan {
  readonly type: 'host';
  readonly path: string;
  readonly pathType: HostPathType;
}

export type VolumePlan = EmptyPlan | FilesPlan | HostPlan | ClaimPlan | AttachmentPlan;

/** Errors are shown in a FailedMount event: not-found (wait for it), invalid, unsupported. */
export function planVolume(
  pod: Stored<'Pod'>,
  volume: Volume,
  sources: VolumeDependencies,
): Result<VolumePlan> {
  const planned = plan(pod, volume, sources);
  return planned.ok ? planned : notSetUp(volume, planned.error);
}

/** The message that users know from Kubernetes. */
export const notSetUp = ({ name }: Volume, { code, message }: SkeinError): Result<never> =>
  failed(new SkeinError(code, `MountVolume.SetUp failed for volume "${name}" : ${message}`));

function plan(pod: Stored<'Pod'>, volume: Volume, sources: VolumeDependencies): Result<VolumePlan> {
  const { emptyDir, configMap, secret, downwardAPI, projected, hostPath } = volume;
  const { persistentVolumeClaim, ephemeral } = volume;
  if (emptyDir !== undefined) return ok(emptyPlan(pod, emptyDir));
  const owner = fileOwnerOf(pod, volume.name);
  const owned = (found: Result<readonly VolumeFile[]>): Result<readonly VolumeFile[]> =>
    found.ok ? ok(found.value.map((file) => ({ ...file, ...owner }))) : found;
  if (configMap !== undefined) return files(owned(configMapFiles(pod, configMap, sources)), false);
  if (secret !== undefined) {
    const { secretName, ...rest } = secret;
    return files(owned(secretFiles(pod, { name: secretName ?? '', ...rest }, sources)), true);
  }
  if (downwardAPI !== undefined) return files(downwardFiles(pod, downwardAPI, sources), false);
  if (projected !== undefined) return files(projectedFiles(pod, projected, sources), true);
  if (hostPath !== undefined) {
    const pathType = (hostPath.type ?? '') as HostPathType;
    return ok({ type: 'host', path: hostPath.path, pathType });
  }
  const { name } = volume;
  if (persistentVolumeClaim !== undefined || ephemeral !== undefined) {
    const bound = boundClaim(pod, volume, sources);
    if (!bound.ok) return bound;
    const source = bound.value.volume.spec ?? {};
    const isReadOnly = persistentVolumeClaim?.readOnly === true;
    const asked = { pod, name, source, ...bound.value, isReadOnly };
    return sources.attached?.planFor(asked) ?? claimPlan(volume, bound.value);
  }
  const attachedPlan = sources.attached?.planFor({ pod, name, source: volume, isReadOnly: false });
  if (attachedPlan !== undefined) return attachedPlan;
  const [kind = 'nothing'] = Object.keys(volume).filter((key) => key !== 'name');
  const message = `volumes of type ${kind} are not supported on this peer; use a persistentVolumeClaim or hostPath`;
  return failed(new SkeinError('unsupported', message));
}

const files = (found: Result<readonly VolumeFile[]>, isSecret: boolean): Result<FilesPlan> =>
  found.ok ? ok({ type: 'files', files: found.value, isSecret }) : found;
