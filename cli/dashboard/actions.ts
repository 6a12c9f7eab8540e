// The dashboard's actions on a workload: the API request, the permission that it needs, and the equivalent command.

import { REVISION } from '../workloads/rollout/revision.ts';
import { targetText } from './findings.ts';
import { apiPath } from './route.ts';
import type { Workload } from './workloads.ts';

export interface Action {
  /** The label of the action's button. */
  readonly name: string;
  /** Shown while the action can still be cancelled: `Restarting web`. */
  readonly doing: string;
  /** Shown after the action is done: `web restarts`. */
  readonly done: string;
  readonly command: string;
  readonly method: 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  readonly type?: string;
}

/** The permission that an action needs, in the form of an access review. */
export type Need = Readonly<
  Record<'verb' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name', string>
>;

const MERGE = 'application/merge-patch+json';
const ROLLED = ['Deployment', 'StatefulSet', 'DaemonSet'];
const SCALED = ['Deployment', 'StatefulSet', 'ReplicaSet'];
/** The kinds that the dashboard shows as workloads even without a controller. */
const ALONE = ['Pod', 'ReplicaSet'];

export const canScale = ({ kind, controller }: Workload): boolean =>
  SCALED.includes(kind) && controller !== undefined;

/** A paused workload starts no rollout, whatever is changed. */
export const canRoll = ({ kind, controller }: Workload): boolean =>
  ROLLED.includes(kind) && controller !== undefined && controller.spec?.paused !== true;

/**
 * A workload that is known only through its pods cannot be deleted, since it is unclear what the deletion would remove.
 */
export const canDelete = ({ kind, controller }: Workload): boolean =>
  controller !== undefined || ALONE.includes(kind);

/** Identifies the workload's revision. Undefined until its controller has observed the last change. */
export function versionOf({ controller }: Workload): string | undefined {
  const { metadata, status } = controller ?? {};
  const generation = metadata?.generation ?? 0;
  if ((status?.observedGeneration ?? 0) < generation) return undefined;
  return [generation, metadata?.annotations?.[REVISION], status?.updateRevision].join(' ');
}

/** Whether two actions count as one: the user clicked twice, or corrected a number. */
export const isSameAction = (one: Action, other: Action): boolean =>
  one.name === other.name && one.path === other.path;

const pathOf = ({ kind, namespace, name }: Workload): string =>
  apiPath(kind, namespace, name) ?? '';

export function needOf(
  { kind, namespace, name }: Workload,
  verb: 'patch' | 'delete',
  subresource = '',
): Need {
  const [, group = '', resource = ''] =
    /^\/(?:api|apis\/([^/]+))\/[^/]+\/namespaces\/[^/]+\/([^/]+)\//.exec(
      apiPath(kind, namespace, name) ?? '',
    ) ?? [];
  return { verb, group, resource, subresource, namespace, name };
}

export function scaleAction(workload: Workload, replicas: number): Action {
  const { name } = workload;
  return {
    name: 'Scale',
    doing: `Scaling ${name} to ${replicas}`,
    done: `${name} is scaled to ${replicas}`,
    command: `skein scale ${targetText(workload)} --replicas ${replicas}`,
    method: 'PATCH',
    path: `${pathOf(workload)}/scale`,
    body: { spec: { replicas } },
    type: MERGE,
  };
}

/** Replaces all pods, one after another. `now` is the time as the API writes it. */
export function restartAction(workload: Workload, now: string): Action {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': now };
  return {
    name: 'Restart',
    doing: `Restarting ${workload.name}`,
    done: `${workload.name} is restarting, one pod at a time`,
    command: `skein rollout restart ${targetText(workload)}`,
    method: 'PATCH',
    path: pathOf(workload),
    body: { spec: { template: { metadata: { annotations } } } },
    type: MERGE,
  };
}

/** Rolls the workload back to the pod template of an earlier revision. */
export function undoAction(workload: Workload, revision: number, template: unknown): Action {
  return {
    name: 'Undo last change',
    doing: `Rolling ${workload.name} back to revision ${revision}`,
    done: `${workload.name} is rolling back to revision ${revision}`,
    command: `skein rollout undo ${targetText(workload)} --to-revision ${revision}`,
    method: 'PATCH',
    path: pathOf(workload),
    body: [{ op: 'replace', path: '/spec/template', value: template }],
    type: 'application/json-patch+json',
  };
}

/** Deletes the workload and its pods. */
export const deleteAction = (workload: Workload): Action => ({
  name: 'Delete',
  doing: `Deleting ${workload.name}`,
  done: `${workload.name} is deleted`,
  command: `skein delete ${targetText(workload)}`,
  method: 'DELETE',
  path: `${pathOf(workload)}?propagationPolicy=Background`,
});
