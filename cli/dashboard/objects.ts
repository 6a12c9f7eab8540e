// The types of Kubernetes objects, with only the fields that the dashboard reads.

import type { Subject } from '../../actors/objects/health/finding.ts';

export interface Metadata {
  readonly name?: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly {
    readonly kind: string;
    readonly name: string;
    readonly uid: string;
    readonly controller?: boolean;
  }[];
}

export interface AnyObject {
  readonly kind?: string;
  readonly metadata?: Metadata;
}

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
  readonly lastUpdateTime?: string;
}

export interface EndedContainer {
  readonly reason?: string;
  readonly message?: string;
  readonly exitCode?: number;
  readonly finishedAt?: string;
}

export interface ContainerState {
  readonly waiting?: { readonly reason?: string; readonly message?: string };
  readonly running?: { readonly startedAt?: string };
  readonly terminated?: EndedContainer;
}

export interface ContainerStatus {
  readonly name: string;
  readonly ready?: boolean;
  readonly restartCount?: number;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
}

interface PodSpec {
  readonly nodeName?: string;
  readonly containers?: readonly { readonly name: string; readonly image?: string }[];
  readonly volumes?: readonly {
    readonly name: string;
    readonly emptyDir?: object;
    readonly ephemeral?: object;
    readonly persistentVolumeClaim?: { readonly claimName: string };
  }[];
}

export interface Pod extends AnyObject {
  readonly spec?: PodSpec;
  readonly status?: {
    readonly phase?: string;
    readonly reason?: string;
    readonly message?: string;
    readonly startTime?: string;
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

/** A Deployment, StatefulSet, DaemonSet or Job. */
export interface Controller extends AnyObject {
  readonly spec?: {
    readonly replicas?: number;
    readonly completions?: number;
    readonly parallelism?: number;
    readonly suspend?: boolean;
    readonly paused?: boolean;
    readonly template?: { readonly spec?: PodSpec };
  };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly readyReplicas?: number;
    readonly updatedReplicas?: number;
    readonly desiredNumberScheduled?: number;
    readonly updatedNumberScheduled?: number;
    readonly numberReady?: number;
    readonly ready?: number;
    readonly succeeded?: number;
    readonly startTime?: string;
    readonly completionTime?: string;
    readonly currentRevision?: string;
    readonly updateRevision?: string;
    readonly conditions?: readonly Condition[];
  };
}

export interface Node extends AnyObject {
  readonly spec?: { readonly unschedulable?: boolean };
  readonly status?: {
    readonly conditions?: readonly Condition[];
    readonly capacity?: Readonly<Record<string, string>>;
    readonly allocatable?: Readonly<Record<string, string>>;
  };
}

export interface ClusterEvent extends AnyObject {
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count?: number;
  readonly lastTimestamp?: string;
  readonly eventTime?: string;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string };
  readonly involvedObject?: {
    readonly kind?: string;
    readonly name?: string;
    readonly namespace?: string;
    readonly uid?: string;
  };
}

/** An object of kind Peer in skein.dev/v1. */
export interface Peer extends AnyObject {
  readonly spec?: {
    readonly zone?: string;
    readonly witness?: boolean;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly status?: {
    readonly state?: string;
    /** The role in Raft: `leader`, `voter`, `learner` or `none`. */
    readonly role?: string;
    readonly endedAt?: string;
    readonly unschedulable?: boolean;
    readonly nodeAddress?: string;
    readonly version?: string;
    readonly price?: string;
    readonly load?: { readonly cpu?: number; readonly memory?: number };
    readonly capacity?: Readonly<Record<string, string>>;
    readonly allocatable?: Readonly<Record<string, string>>;
    readonly allocated?: {
      readonly cpuMillis: number;
      readonly memoryBytes: number;
      readonly pods: number;
    };
  };
}

export const idOf = ({ kind, namespace, name }: Subject): string => `${namespace}/${kind}/${name}`;

export const subjectOf = (kind: string, { metadata }: AnyObject): Subject => ({
  kind,
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
});

/** The owner that controls the object, if any. */
export const ownerOf = ({
  metadata,
}: AnyObject): NonNullable<Metadata['ownerReferences']>[number] | undefined =>
  metadata?.ownerReferences?.find(({ controller }) => controller === true);

/** The object's condition of the given type, if present. */
export const conditionOf = (
  object: { readonly status?: { readonly conditions?: readonly Condition[] } },
  type: string,
): Condition | undefined => object.status?.conditions?.find((condition) => condition.type === type);

/** A time of the API in milliseconds; undefined when there is none. */
export function timeOf(text: string | undefined): number | undefined {
  const time = Date.parse(text ?? '');
  return Number.isNaN(time) ? undefined : time;
}

export const lastTimeOf = ({ series, lastTimestamp, eventTime, metadata }: ClusterEvent): string =>
  series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '';
