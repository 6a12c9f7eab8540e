// A backup may have the data of a StatefulSet's claim without its object, which exists only where the pod has run.

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { ApiObject } from '../client/watch.ts';

function claimsOfTemplates(
  { metadata, spec }: StatefulSet,
  files: readonly string[],
  named: readonly string[],
): readonly ApiObject[] {
  const { namespace = '', name: set } = metadata ?? {};
  const end = (spec?.ordinals?.start ?? 0) + Math.max(1, spec?.replicas ?? 1);
  return (spec?.volumeClaimTemplates ?? []).flatMap((template) => {
    const prefix = `${namespace}.${template.metadata?.name}-${set}-`;
    const labels = { ...template.metadata?.labels, ...spec?.selector.matchLabels };
    return files
      .filter((file) => file.startsWith(prefix) && /^\d+$/.test(file.slice(prefix.length)))
      .filter(
        (file) =>
          Number(file.slice(prefix.length)) < end ||
          named.includes(file.slice(namespace.length + 1)),
      )
      .map((file) => ({
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: {
          ...template.metadata,
          namespace,
          name: file.slice(namespace.length + 1),
          labels,
        },
        spec: { ...template.spec },
      }));
  });
}

/**
 * The objects of a backup, with each such claim before its StatefulSet. A file beyond the replicas may be left from an
 * earlier backup, so it counts only if its claim is `named`.
 */
export function withTemplateClaims(
  files: readonly string[],
  objects: readonly ApiObject[],
  named: readonly string[] = [],
): readonly ApiObject[] {
  const isAbsent = ({ metadata }: ApiObject): boolean =>
    !objects.some(
      (one) => one.kind === 'PersistentVolumeClaim' && one.metadata?.name === metadata?.name,
    );
  return objects.flatMap((object) => [
    ...(object.kind === 'StatefulSet'
      ? claimsOfTemplates(object as object, files, named).filter(isAbsent)
      : []),
    object,
  ]);
}
