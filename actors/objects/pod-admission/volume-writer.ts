// Marks single writers: pods that write to a volume which other machines can reach but must not write to at the same
// time. Such pods never run twice.

import type { Pod, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { SINGLE_WRITER } from '../../kinds/pod/single-writer.ts';
import { GEO_PROVISIONER, isGeoVolume } from '../storage/geo-volumes.ts';
import { isReplicated } from '../storage/replicated-volumes.ts';
import { isForManyNodes } from '../storage/volume-holders.ts';
import {
  isNodeProvisioner,
  LOCAL_PROVISIONER,
  NO_PROVISIONER,
  storageClassOf,
} from '../storage/volume-claims.ts';
import type { PodAdmissionContext } from './pod-admission.ts';
import { expectedClassOf } from '../storage/survival-goal.ts';

/** Whether several machines can reach the volume, unlike a directory on one machine. */
const isNetworkVolume = (volume: Stored<'PersistentVolume'>): boolean =>
  (volume.spec?.local === undefined && volume.spec?.hostPath === undefined) || isReplicated(volume);

/** A pod's own ephemeral volumes are not shared with any other pod. */
function isSingle(
  view: PodAdmissionContext['view'],
  namespace: string,
  { persistentVolumeClaim, iscsi }: Volume,
): boolean {
  if (iscsi !== undefined) return iscsi.readOnly !== true;
  if (persistentVolumeClaim === undefined || persistentVolumeClaim.readOnly === true) return false;
  const claim = view.get('PersistentVolumeClaim', namespace, persistentVolumeClaim.claimName);
  if (claim === undefined || isForManyNodes({ spec: claim.spec ?? {} })) return false;
  const volume = view.get('PersistentVolume', '', claim.spec?.volumeName ?? '');
  if (volume !== undefined) return isNetworkVolume(volume);
  const className = expectedClassOf(view, claim);
  const { provisioner = LOCAL_PROVISIONER } = view.get('StorageClass', '', className) ?? {};
  if (provisioner !== NO_PROVISIONER) return !isNodeProvisioner(provisioner);
  // The claim will be bound to a pre-provisioned volume, usually a disk of a single machine.
  return view
    .list('PersistentVolume')
    .some((one) => storageClassOf(one) === className && isNetworkVolume(one));
}

/** Whether the pod writes to a volume that only one node may use at a time, but that other nodes can take over. */
export const writesToMovableVolume = (
  view: PodAdmissionContext['view'],
  pod: Readonly<Pod>,
): boolean =>
  (pod.spec?.volumes ?? []).some((one) => isSingle(view, pod.metadata?.namespace ?? '', one));

/** Whether the pod writes to a geo-replicated volume, which stays on its node but which another zone can take over. */
export const writesToGeoVolume = (view: PodAdmissionContext['view'], pod: Readonly<Pod>): boolean =>
  (pod.spec?.volumes ?? []).some(({ persistentVolumeClaim: source }) => {
    if (source === undefined || source.readOnly === true) return false;
    const claim = view.get(
      'PersistentVolumeClaim',
      pod.metadata?.namespace ?? '',
      source.claimName,
    );
    if (claim === undefined) return false;
    const volume = view.get('PersistentVolume', '', claim.spec?.volumeName ?? '');
    if (volume !== undefined) return isGeoVolume(volume);
    return (
      view.get('StorageClass', '', expectedClassOf(view, claim))?.provisioner === GEO_PROVISIONER
    );
  });

/** Marks the pod as a single writer if its volumes require it. An explicit setting on the pod is left unchanged. */
export function withWriterMark<P extends Pod>(
  pod: P,
  { view }: Pick<PodAdmissionContext, 'view'>,
): P {
  const { annotations } = pod.metadata ?? {};
  if (annotations?.[SINGLE_WRITER] !== undefined) return pod;
  if (!writesToMovableVolume(view, pod) && !writesToGeoVolume(view, pod)) return pod;
  return {
    ...pod,
    metadata: { ...pod.metadata, annotations: { ...annotations, [SINGLE_WRITER]: 'true' } },
  };
}
