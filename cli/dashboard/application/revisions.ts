// The revisions of a workload, each with what it changed in the pod template.

import type { Kept, Revision } from '../../rollout/revision.ts';
import { presentRevision, readRevisions } from '../../rollout/revision.ts';
import type { AnyObject } from '../objects.ts';

export interface TemplateChange {
  /** Such as `main.image` or `main.env.LOG_LEVEL`. */
  readonly field: string;
  /** Undefined if the field was not set. */
  readonly before: string | undefined;
  readonly after: string | undefined;
}

export interface ShownRevision extends Revision {
  readonly isCurrent: boolean;
  readonly createdAt: string | undefined;
  /** Compared with the previous revision. For the oldest revision, its images. */
  readonly changes: readonly TemplateChange[];
}

/** The leaves of a value by their paths. List items are identified by their names, and lists of text are one leaf. */
function leavesOf(value: unknown, path: string): readonly (readonly [string, string])[] {
  if (value === null || value === undefined) return [];
  if (typeof value !== 'object')
    return [[path, typeof value === 'string' ? value : JSON.stringify(value)]];
  if (Array.isArray(value) && typeof value[0] === 'string') return [[path, value.join(' ')]];
  return Object.entries(value).flatMap(([key, child]: [string, unknown]) => {
    if (!Array.isArray(value)) return leavesOf(child, `${path}.${key}`);
    const { name, ...rest } = Object(child) as { readonly name?: string };
    const isNamed = name !== undefined && Object.keys(rest).length > 0;
    return isNamed ? leavesOf(rest, `${path}.${name}`) : leavesOf(child, `${path}.${key}`);
  });
}

const shortField = (path: string): string =>
  path
    .replace(/^\.(spec\.containers|spec|metadata)\./, '')
    .replace(/(\.env\.[^.]+)\.value$/, '$1')
    .replace('annotations.kubectl.kubernetes.io/restartedAt', 'restarted');

function changesOf(earlier: unknown, later: unknown): readonly TemplateChange[] {
  const before = new Map(leavesOf(earlier, ''));
  const after = new Map(leavesOf(later, ''));
  return [...new Set([...after.keys(), ...before.keys()])]
    .filter((path) => before.get(path) !== after.get(path))
    .filter((path) => earlier !== undefined || path.endsWith('.image'))
    .map((path) => ({ field: shortField(path), before: before.get(path), after: after.get(path) }));
}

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
