// What somebody can do to a workload: the request, the right that it needs, and the line for a terminal that does the same.

import { REVISION } from '../rollout/revision.ts';
import { targetText } from './findings.ts';
import { apiPath } from './route.ts';
import type { Workload } from './workloads.ts';

export interface Deed {
  /** On its button. */
  readonly name: string;
  /** While it can still be taken back: `Restarting web`. */
  readonly doing: string;
  /** Afterwards: `web restarts`. */
  readonly done: string;
  readonly command: string;
  readonly method: 'PATCH' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  readonly type?: string;
}

/** What a deed needs, as the API's reviews ask for it. */
export type Need = Readonly<
  Record<'verb' | 'group' | 'resource' | 'subresource' | 'namespace' | 'name', string>
>;

const MERGE = 'application/merge-patch+json';
const ROLLED = ['Deployment', 'StatefulSet', 'DaemonSet'];
const SCALED = ['Deployment', 'StatefulSet', 'ReplicaSet'];
/** These are there without a controller that the dashboard reads. */
const ALONE = ['Pod', 'ReplicaSet'];

export const canScale = ({ kind, controller }: Workload): boolean =>
  SCALED.includes(kind) && controller !== undefined;

/** One that is paused makes no new version, whatever is changed. */
export const canRoll = ({ kind, controller }: Workload): boolean =>
  ROLLED.includes(kind) && controller !== undefined && controller.spec?.paused !== true;

/** Others are only known by their pods: nobody can say what is deleted there. */
export const canDelete = ({ kind, controller }: Workload): boolean =>
  controller !== undefined || ALONE.includes(kind);

/** Tells versions apart. Undefined while its controller has not seen the last change. */
export function versionOf({ controller }: Workload): string | undefined {
  const { metadata, status } = controller ?? {};
  const generation = metadata?.generation ?? 0;
  if ((status?.observedGeneration ?? 0) < generation) return undefined;
  return [generation, metadata?.annotations?.[REVISION], status?.updateRevision].join(' ');
}

/** Whether somebody who wants both means one: he clicked twice, or corrected a number. */
export const isSameDeed = (one: Deed, other: Deed): boolean =>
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

export function scaleDeed(workload: Workload, replicas: number): Deed {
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
export function restartDeed(workload: Workload, now: string): Deed {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': now };
  return {
    name: 'Restart',
    doing: `Restarting ${workload.name}`,
    done: `${workload.name} restarts, one pod after another`,
    command: `skein rollout restart ${targetText(workload)}`,
    method: 'PATCH',
    path: pathOf(workload),
    body: { spec: { template: { metadata: { annotations } } } },
    type: MERGE,
  };
}

/** Goes back to this template of an earlier revision. */
export function undoDeed(workload: Workload, revision: number, template: unknown): Deed {
  return {
    name: 'Undo last change',
    doing: `Taking ${workload.name} back to revision ${revision}`,
    done: `${workload.name} goes back to revision ${revision}`,
    command: `skein rollout undo ${targetText(workload)} --to-revision ${revision}`,
    method: 'PATCH',
    path: pathOf(workload),
    body: [{ op: 'replace', path: '/spec/template', value: template }],
    type: 'application/json-patch+json',
  };
}

/** Its pods go with it. */
export const deleteDeed = (workload: Workload): Deed => ({
  name: 'Delete',
  doing: `Deleting ${workload.name}`,
  done: `${workload.name} is deleted`,
  command: `skein delete ${targetText(workload)}`,
  method: 'DELETE',
  path: `${pathOf(workload)}?propagationPolicy=Background`,
});
