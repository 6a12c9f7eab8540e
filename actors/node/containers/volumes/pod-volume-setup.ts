// The volumes of one pod: set up one by one, and their files updated while it runs.

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Logger, Result, Timer } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import {
  isRestorePending,
  pendingRestoreRemedy,
} from '../../../objects/storage/pending-restore.ts';
import { claimNameOf, claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import type { AttachmentPlan, AttachedVolumes } from './attached-volumes.ts';
import type { ClaimPlan } from './claim-plan.ts';
import { claimAccess, type ReadyVolume } from './container-mounts.ts';
import type { Credentials, PodCertificates } from './pod-certificates.ts';
import type { PodTokens } from './pod-tokens.ts';
import type { VolumeDisk, VolumeLocation, WrittenFile } from './volume-disk.ts';
import { bytesOfFiles, POD_FILES_LIMIT_BYTES, tooManyFileBytes } from './volume-file.ts';
import type { VolumeFile, VolumeDependencies } from './volume-file.ts';
import { notSetUp, planVolume, type FilesPlan, type VolumePlan } from './volume-plan.ts';

export interface HeldPod {
  pod: Stored<'Pod'>;
  readonly tokens: PodTokens;
  readonly certificates: PodCertificates;
  /** The volumes that are set up, by name. */
  readonly volumes: Map<string, ReadyVolume>;
  /** The claims and attached volumes that a refresh has found, by name. An earlier run of this peer may have set them up. */
  readonly found: Map<string, Pick<ReadyVolume, 'path' | 'isDevice' | 'isRenewed'>>;
  /** The work for this pod runs one step after the other. */
  turn: Promise<unknown>;
  timer: Timer | undefined;
  isReleased: boolean;
}

export interface VolumeWork extends VolumeDependencies {
  readonly attached?: AttachedVolumes;
  readonly disk: VolumeDisk;
  readonly log: Logger;
  /** The pods on this node that may have files of the claim open. */
  readonly usersOf: (namespace: string, claim: string) => readonly Stored<'Pod'>[];
}

/** The volumes that the pod has on this machine, whichever run of the peer has set them up. */
export const volumesInPlace = ({ found, volumes }: HeldPod): HeldPod['found'] =>
  new Map([...found, ...volumes]);

/** Errors are shown in a FailedMount event. */
export async function setUpVolume(
  work: VolumeWork,
  one: HeldPod,
  volume: Volume,
): Promise<Result<void>> {
  const plan = planVolume(one.pod, volume, work);
  if (!plan.ok) {
    // A restarted container keeps the data with which its pod started, even if the object was deleted since.
    const isRetained = one.volumes.has(volume.name) && plan.error.code === 'not-found';
    return isRetained ? ok(undefined) : plan;
  }
  const fileBytes = plan.value.type === 'files' ? bytesOfFiles(plan.value.files) : 0;
  if (isOverLimit(one, volume, fileBytes)) return notSetUp(volume, tooManyFileBytes());
  const claim = claimNameOf(one.pod, volume) ?? '';
  const bound = work.objects.get('PersistentVolumeClaim', one.pod.metadata.namespace, claim);
  const ready = await make(work, one, volume, plan.value);
  if (!ready.ok) return notSetUp(volume, ready.error);
  one.volumes.set(volume.name, {
    ...ready.value,
    fileBytes,
    isGenerated: plan.value.type === 'files',
    persistentVolume: bound?.spec?.volumeName,
  });
  return ok(undefined);
}

function isOverLimit({ volumes }: HeldPod, { name }: Volume, fileBytes: number): boolean {
  let total = fileBytes;
  for (const [other, ready] of volumes) if (other !== name) total += ready.fileBytes ?? 0;
  return total > POD_FILES_LIMIT_BYTES;
}

/** Keeps a pod from starting on an empty volume whose data is still in a backup. */
export function refusePendingRestore(
  pod: Stored<'Pod'>,
  objects: VolumeDependencies['objects'],
): Result<void> {
  const namespace = pod.metadata.namespace;
  const claim = claimNamesOf(pod).find((name) =>
    isRestorePending(objects.get('PersistentVolumeClaim', namespace, name)),
  );
  if (claim === undefined) return ok(undefined);
  const remedy = pendingRestoreRemedy(namespace, claim);
  return failed(
    new SkeinError(
      'unavailable',
      `the data of claim "${claim}" has not been restored yet: ${remedy}`,
    ),
  );
}

/** Finds a claim that an earlier run of this peer mounted for a running pod. Changes no owner and no mode. */
export async function findMounted(
  work: VolumeWork,
  pod: Stored<'Pod'>,
  name: string,
): Promise<Pick<ReadyVolume, 'path' | 'isDevice'> | undefined> {
  const volume = pod.spec?.volumes?.find((one) => one.name === name);
  if (volume === undefined || pod.status?.phase !== 'Running') return undefined;
  const plan = planVolume(pod, volume, work);
  if (!plan.ok) return undefined;
  if (plan.value.type !== 'brought') return plan.value.type === 'claim' ? plan.value : undefined;
  const opened = await work.attached!.open(plan.value);
  return opened.ok ? opened.value : undefined;
}

async function make(
  work: VolumeWork,
  one: HeldPod,
  volume: Volume,
  plan: VolumePlan,
): Promise<Result<ReadyVolume>> {
  const { disk } = work;
  const location = volumeLocationOf(one.pod, volume);
  switch (plan.type) {
    case 'files':
      return at(await writeFiles(work, one, volume, plan), true);
    case 'empty':
      return at(await disk.makeEmpty(location, plan), false);
    case 'host': {
      const checked = await disk.checkHostPath(plan.path, plan.pathType);
      return checked.ok ? ok({ path: plan.path, isReadOnly: false, isOwned: false }) : checked;
    }
    case 'brought':
      return openAttached(work, one, volume, plan);
    default:
      return openClaim(work, one.pod, volume, plan);
  }
}

async function openClaim(
  work: VolumeWork,
  pod: Stored<'Pod'>,
  volume: Volume,
  plan: ClaimPlan,
): Promise<Result<ReadyVolume>> {
  const isShared = (): boolean => isUsedByOthers(work, pod, volume);
  const access = claimAccess(pod, undefined, isShared());
  const opened = await work.disk.openClaim(pod.metadata.uid, plan, access);
  const { path, isReadOnly } = plan;
  const isOwned = plan.isOwned && !isReadOnly;
  return opened.ok ? ok({ path, isReadOnly, isOwned, claim: plan, isShared }) : opened;
}

async function openAttached(
  work: VolumeWork,
  { pod, volumes }: HeldPod,
  volume: Volume,
  plan: AttachmentPlan,
): Promise<Result<ReadyVolume>> {
  const isKnown = volumes.has(volume.name);
  const location = await work.attached!.open(plan);
  if (!location.ok) return location;
  const { path, isOwned, isDevice = false, takesGroup = false, isRenewed = false } = location.value;
  const { isReadOnly } = plan.asked;
  if (isOwned) {
    const claim = { type: 'claim', path, isReadOnly, isOwned: !isReadOnly } as const;
    const opened = await openClaim(work, pod, volume, claim);
    return opened.ok ? ok({ ...opened.value, isRenewed }) : opened;
  }
  const { fsGroup } = pod.spec?.securityContext ?? {};
  if (takesGroup && fsGroup !== undefined && !isReadOnly && !isKnown) {
    const files = { type: 'claim', path, isReadOnly, isOwned: true } as const;
    const access = {
      ...claimAccess(pod, undefined, false),
      mayBeRecreated: volume.csi !== undefined,
    };
    const given = await work.disk.openClaim(pod.metadata.uid, files, access);
    if (!given.ok) return given;
  }
  return ok({ path, isReadOnly, isOwned, isDevice, isRenewed });
}

const at = (path: Result<string>, isReadOnly: boolean): Result<ReadyVolume> =>
  path.ok ? ok({ path: path.value, isReadOnly, isOwned: true }) : path;

const volumeLocationOf = ({ metadata, spec }: Stored<'Pod'>, { name }: Volume): VolumeLocation => ({
  podUid: metadata.uid,
  volume: name,
  group: spec?.securityContext?.fsGroup,
});

const isUsedByOthers = ({ usersOf }: VolumeWork, pod: Stored<'Pod'>, volume: Volume): boolean =>
  usersOf(pod.metadata.namespace, claimNameOf(pod, volume) ?? '').some(
    ({ metadata }) => metadata.uid !== pod.metadata.uid,
  );

async function writeFiles(
  { disk }: VolumeWork,
  one: HeldPod,
  volume: Volume,
  { files, isSecret }: FilesPlan,
): Promise<Result<string>> {
  const written: WrittenFile[] = [];
  const issued = new Map<string, Result<Credentials>>();
  for (const file of files) {
    const content = await contentOf(one, file, issued);
    if (!content.ok) return content;
    written.push({ ...file, content: content.value });
  }
  return disk.writeFiles(volumeLocationOf(one.pod, volume), written, isSecret);
}

/**
 * `issued` has the credentials already used for other files of this write: a key and its certificate must come from the
 * same renewal.
 */
async function contentOf(
  { pod, tokens, certificates }: HeldPod,
  { content }: VolumeFile,
  issued: Map<string, Result<Credentials>>,
): Promise<Result<Uint8Array>> {
  if (content instanceof Uint8Array) return ok(content);
  if ('request' in content) {
    const got = issued.get(content.request) ?? (await certificates.credentialsFor(pod, content));
    issued.set(content.request, got);
    return got.ok ? ok(Buffer.from(content.parts.map((part) => got.value[part]).join(''))) : got;
  }
  const token = await tokens.tokenFor(pod, content);
  return token.ok ? ok(Buffer.from(token.value)) : token;
}

/** False for volumes that never change. */
async function refresh(
  work: VolumeWork,
  one: HeldPod,
  volume: Volume,
  plan: VolumePlan,
): Promise<Result<unknown> | false> {
  if (plan.type === 'files') return writeFiles(work, one, volume, plan);
  if (plan.type === 'claim') one.found.set(volume.name, { path: plan.path });
  if (plan.type !== 'brought') return false;
  const opened = await work.attached!.open(plan);
  if (!opened.ok) return opened;
  one.found.set(volume.name, opened.value);
  return work.attached!.refresh(plan);
}

/**
 * Updates the files; false when some could not be updated and must be tried again. If an object no longer exists, the
 * old files stay, as in Kubernetes.
 */
export async function refreshFiles(work: VolumeWork, one: HeldPod): Promise<boolean> {
  let isWell = true;
  for (const volume of one.pod.spec?.volumes ?? []) {
    const plan = planVolume(one.pod, volume, work);
    const written = plan.ok && (await refresh(work, one, volume, plan.value));
    if (written === false || written.ok) continue;
    isWell = false;
    const pod = one.pod.metadata.uid;
    const why = written.error.message;
    work.log.warn('failed to update the files of a volume', { pod, volume: volume.name, why });
  }
  return isWell;
}
