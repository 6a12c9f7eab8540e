// Pods of a Compose project, which resolve names as containers do under Docker, and the volumes that they write. Pure.

import type { Pod, PodSpec } from 'kubernetes-types/core/v1.d.ts';

export const COMPOSE_PROJECT_LABEL = 'skein.dev/compose-project';
export const COMPOSE_SERVICE_LABEL = 'skein.dev/compose-service';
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

/** The lines of a Compose file that let `from` connect to `to`; undefined unless a project's isolation separates them. */
export function isolationRemedy(from: Readonly<Pod>, to: Readonly<Pod>): string | undefined {
  const [source, target] = [from, to].map((pod) => pod.metadata?.labels?.[COMPOSE_PROJECT_LABEL]);
  if (source === undefined && target === undefined) return undefined;
  if (source === undefined || target === undefined)
    return `Project ${source ?? target} is isolated. To open it to all pods, add \`x-skein: { isolate: false }\` to its file, and deploy it`;
  if (source === target && from.metadata?.namespace === to.metadata?.namespace)
    return 'Give both services a common entry under `networks`, and deploy the project';
  return `Projects are isolated. To connect ${source} and ${target}, add \`networks: { shared: { external: true } }\` to both files and \`networks: [default, shared]\` to both services, and deploy them`;
}
