// What the plan of a maintenance reads, and the actions that it returns. The duty and the command line supply both.

import type { Stored } from '../../kinds/kinds.ts';
import type { ImageObstacle } from '../images/image-supply.ts';
import type { StrandedClaim } from './maintenance-record.ts';
import type { Workload } from './workloads.ts';

type Pod = Stored<'Pod'>;

export interface NamedObject {
  readonly namespace: string;
  readonly name: string;
}

export interface ClusterFacts {
  readonly nodes: readonly Stored<'Node'>[];
  readonly podsOn: (node: string) => readonly Pod[];
  readonly podsOf: (workload: Workload) => readonly Pod[];
  readonly deployment: (name: NamedObject) => Stored<'Deployment'> | undefined;
  readonly claim: (name: NamedObject) => Stored<'PersistentVolumeClaim'> | undefined;
  readonly hostsOf: (namespace: string) => readonly string[];
  /** Those of the pods that fit on no machine but their own, which is `node`. */
  readonly unplaceable: (pods: readonly Pod[], node: string) => readonly Pod[];
  /** Why the pod's replacement may not get an image, while these machines take no pods. Absent if that is unknown. */
  readonly imageObstacle?: (pod: Pod, machines: readonly string[]) => ImageObstacle | undefined;
  /** Whether the pod may be marked, so that its ReplicaSet starts a further pod before it is evicted. */
  readonly mayMark: (pod: Pod) => boolean;
  /** The work that must end before this maintenance has its turn. */
  readonly otherWork?: string | undefined;
  /** The machines that other maintenances remove. */
  readonly departing?: readonly string[];
  /** For the machine whose turn it is to leave. */
  readonly departure?: { readonly hasLeft: boolean; readonly failure?: string | undefined };
}

export interface RebootStatus {
  readonly isAlive: boolean;
  /** Changes with each boot. */
  readonly boot?: string | undefined;
  /** Why the machine may not be rebooted now. */
  readonly obstacle?: string | undefined;
  /** Why the last request has not rebooted it. */
  readonly failure?: string | undefined;
  /** The program for which the requested reboot waits. */
  readonly inhibitor?: string | undefined;
}

export interface VolumeFacts {
  /** The claims that a move can take off their machine. */
  readonly movable: readonly (NamedObject & { readonly node: string })[];
  /** The claims that keep an old volume after a move. */
  readonly old: readonly (NamedObject & { readonly node: string })[];
  readonly stranded: readonly StrandedClaim[];
  readonly moves: readonly (NamedObject & {
    readonly claims: readonly string[];
    readonly state: 'running' | 'done' | 'failed';
    readonly message: string | undefined;
  })[];
}

/** Read through the API, as the user, in the phases that need them. */
export interface ApiFacts {
  readonly reboots?: ReadonlyMap<string, RebootStatus>;
  readonly volumes?: VolumeFacts;
  /** Why they could not be read. */
  readonly problem?: Exclude<ActionResult, { type: 'ok' }>;
}

export type ApiAction =
  | { readonly type: 'evict' | 'check-eviction'; readonly pod: Pod }
  | { readonly type: 'move-volume' | 'check-move' | 'delete-claim'; readonly claim: NamedObject }
  | { readonly type: 'reboot' | 'withdraw-reboot'; readonly machine: string };

export type MaintenanceAction =
  | ApiAction
  | { readonly type: 'update-node'; readonly node: Stored<'Node'> }
  | { readonly type: 'mark' | 'unmark'; readonly pod: Pod }
  | { readonly type: 'leave'; readonly machine: string };

export type ActionResult =
  | { readonly type: 'ok' }
  | { readonly type: 'retry' | 'refused'; readonly why: string };

function targetOf(action: MaintenanceAction): string {
  if ('pod' in action) return action.pod.metadata.uid;
  if ('node' in action) return action.node.metadata.name;
  if ('machine' in action) return action.machine;
  const { namespace, name } = action.claim;
  return `${namespace}/${name}`;
}

export const actionKey = (action: MaintenanceAction): string =>
  `${action.type} ${targetOf(action)}`;

/** The results of the previous step's actions, by `actionKey`. */
export type ActionResults = ReadonlyMap<string, ActionResult>;

export interface MaintenanceFacts extends ClusterFacts, ApiFacts {
  readonly nowMs: number;
  readonly results: ActionResults;
}

export const resultOf = (
  { results }: Pick<MaintenanceFacts, 'results'>,
  action: MaintenanceAction,
): ActionResult | undefined => results.get(actionKey(action));

export const nodeNamed = ({ nodes }: ClusterFacts, name: string): Stored<'Node'> | undefined =>
  nodes.find(({ metadata }) => metadata.name === name);
