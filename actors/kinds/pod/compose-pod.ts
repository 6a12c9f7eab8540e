// Pods of a Compose project, which resolve names as containers do under Docker, and the volumes that they write. Pure.

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';

export const COMPOSE_PROJECT_LABEL = 'skein.dev/compose-project';
/** A hash of the pod template, which tells new pods from old ones. The pods of `compose run` lack it. */
export const COMPOSE_REVISION_LABEL = 'skein.dev/compose-revision';

export const isComposePod = ({ metadata }: Readonly<Pod>): boolean =>
  metadata?.labels?.[COMPOSE_PROJECT_LABEL] !== undefined;

/** The volumes with files that outlast the pod, and to which it may write: claims, paths of its machine, NFS exports. */
export function writtenVolumes({ volumes = [], containers }: PodSpec): readonly string[] {
  const mounts = (containers[0]?.volumeMounts ?? []).filter(({ readOnly }) => readOnly !== true);
  return volumes
    .filter(({ name }) => mounts.some((mount) => mount.name === name))
    .flatMap(
      ({ persistentVolumeClaim, hostPath, nfs }) =>
        persistentVolumeClaim?.claimName ??
        hostPath?.path ??
        (nfs ? `${nfs.server}:${nfs.path}` : []),
    );
}
