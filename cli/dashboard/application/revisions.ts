// The revisions of a workload, each with what it changed in the pod template.

import { fieldChanges, type FieldChange } from '../../../actors/objects/history/field-changes.ts';
import type { Kept, Revision } from '../../workloads/rollout/revision.ts';
import { presentRevision, readRevisions } from '../../workloads/rollout/revision.ts';
import type { AnyObject } from '../objects.ts';

export interface ShownRevision extends Revision {
  readonly isCurrent: boolean;
  readonly createdAt: string | undefined;
  /** Compared with the previous revision. For the oldest revision, its images. */
  readonly changes: readonly FieldChange[];
}

const changesOf = (earlier: unknown, later: unknown): readonly FieldChange[] =>
  fieldChanges(earlier, later).filter(
    ({ field }) => earlier !== undefined || field.endsWith('.image'),
  );

/** The newest first. `stored` are the ReplicaSets or ControllerRevisions of the namespace. */
export function revisionsOf(
  controller: AnyObject,
  stored: readonly (Kept & AnyObject)[],
): readonly ShownRevision[] {
  const all = stored
    .flatMap((one) =>
      readRevisions([one], controller.metadata?.uid).map((revision) => ({
        ...revision,
        createdAt: one.metadata?.creationTimestamp,
      })),
    )
    .sort((a, b) => b.number - a.number);
  const current = presentRevision(controller, all.toReversed());
  return all.map((revision, at) => ({
    ...revision,
    isCurrent: revision.number === current,
    changes: changesOf(all[at + 1]?.template, revision.template),
  }));
}

/** Where the revisions of a kind are stored. Undefined for kinds that have none. */
export function revisionsPath(kind: string, namespace: string): string | undefined {
  if (!['Deployment', 'StatefulSet', 'DaemonSet'].includes(kind)) return undefined;
  const plural = kind === 'Deployment' ? 'replicasets' : 'controllerrevisions';
  return `/apis/apps/v1/namespaces/${namespace}/${plural}`;
}
