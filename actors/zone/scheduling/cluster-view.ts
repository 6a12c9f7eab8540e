// The types of the scheduler's view of the zone, an immutable snapshot from which one batch is decided.

import type { Taint } from 'kubernetes-types/core/v1.d.ts';
import type { KeyValue } from '../../../consensus/index.ts';
import { allocated, readAllocation } from '../../objects/scheduling/allocation.ts';
import type { NodeAllocatable } from '../../kinds/core/node-status.ts';
import { isNodeReady, nodeAllocatable } from '../../kinds/core/node-status.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { Labels } from '../../kinds/values/label-selectors.ts';
import { fullImageName } from '../../kinds/values/image-reference.ts';
import type { JobView } from './batch/gangs.ts';
import type { PodCounts } from './affinity/pod-counts.ts';
import type { PendingPod } from './demand.ts';
import type { DeviceView } from './devices/device-view.ts';
import type { StorageView } from './storage-view.ts';

/** The label with a node's failure domain inside the zone. */
export const DOMAIN_LABEL = 'topology.kubernetes.io/zone';
/** The key of the annotation or label with a node's drivers, separated by commas or dots. */
export const DRIVERS_KEY = 'skein.dev/drivers';
/** The built-in driver. It runs pods that name no driver only if the zone has no other driver. */
export const EMBEDDED_DRIVER = 'process';

/** The scheduling attributes of a node, read from its Node object. */
export interface NodeTraits {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The node's failure domain; all nodes without a domain label share ''. */
  readonly domain: string;
  readonly taints: readonly Taint[];
  readonly isReady: boolean;
  readonly isCordoned: boolean;
  readonly drivers: ReadonlySet<string>;
  /** Whether the node has a driver other than the built-in `process` driver. */
  readonly offersOtherDriver: boolean;
  readonly allocatable: NodeAllocatable;
  /** How much of an image the node probably has already, by full image name. */
  readonly imageBytes: (image: string) => number;
}

/** The resources of a node that are in use, from its allocation record. */
export interface NodeUse {
  /** The record itself, which binding compares; undefined when the node never had one. */
  readonly record: KeyValue | undefined;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly others: Readonly<Record<string, number>>;
  readonly podCount: number;
  readonly hostPorts: ReadonlySet<string>;
}

/** The used part of the capacity, from 0 to 1. It comes from gossip and may be outdated. */
export interface NodeLoad {
  readonly cpu: number;
  readonly memory: number;
}

export interface NodeView {
  readonly node: Stored<'Node'>;
  readonly traits: NodeTraits;
  readonly use: NodeUse;
  /** The node's current load, from gossip. */
  readonly load: () => NodeLoad | undefined;
}

export interface ClusterView extends JobView {
  readonly nodes: readonly NodeView[];
  /** The index of each node in `nodes`, by name. Computed when needed if absent. */
  readonly positions?: ReadonlyMap<string, number>;
  /** Counts the pods that run already. */
  readonly podCounts: PodCounts;
  readonly labelsOfNamespace: (name: string) => Labels;
  readonly storage: StorageView;
  readonly devices: DeviceView;
  /** The pods that hold resources of a node. */
  readonly podsOn: (node: string) => readonly Stored<'Pod'>[];
  readonly budgetsOf: (pod: Stored<'Pod'>) => readonly Stored<'PodDisruptionBudget'>[];
  /** The pods of a budget that are ready and not terminating. */
  readonly healthyOf: (budget: Stored<'PodDisruptionBudget'>) => readonly Stored<'Pod'>[];
  /** Pending pods that have preempted other pods, in no particular order. */
  readonly nominated: readonly PendingPod[];
  /** Whether pods may be preempted for more important ones. */
  readonly allowsPreemption: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly nowMs: number;
}

export const positionsOf = (nodes: readonly NodeView[]): ReadonlyMap<string, number> =>
  new Map(nodes.map(({ traits }, at) => [traits.name, at]));

function driversOf({ metadata }: Stored<'Node'>): ReadonlySet<string> {
  const text = metadata.annotations?.[DRIVERS_KEY] ?? metadata.labels?.[DRIVERS_KEY];
  const drivers = (text ?? '').split(/[,.]/).map((name) => name.trim());
  const named = drivers.filter((name) => name !== '');
  return new Set(named.length === 0 ? [EMBEDDED_DRIVER] : named);
}

export function nodeTraits(node: Stored<'Node'>): NodeTraits {
  const labels = node.metadata.labels ?? {};
  const drivers = driversOf(node);
  return {
    name: node.metadata.name,
    labels,
    domain: labels[DOMAIN_LABEL] ?? '',
    taints: node.spec?.taints ?? [],
    isReady: isNodeReady(node),
    isCordoned: node.spec?.unschedulable === true || node.metadata.deletionTimestamp !== undefined,
    drivers,
    offersOtherDriver: [...drivers].some((name) => name !== EMBEDDED_DRIVER),
    allocatable: nodeAllocatable(node),
    imageBytes: sizesOfImages(node),
  };
}

/** Versions of one repository mostly differ in their last layers, so another version counts with this share of its size. */
const SHARED_LAYERS = 0.8;

const repositoryOf = (image: string): string => image.replace(/(:[^:/@]+)?(@.*)?$/, '');

/** Reads the images only when they are first asked for. */
function sizesOfImages({ status }: Stored<'Node'>): (image: string) => number {
  let sizes: ReadonlyMap<string, number> | undefined;
  return (image) => {
    sizes ??= new Map(
      (status?.images ?? []).flatMap(({ names = [], sizeBytes = 0 }) =>
        names.map(fullImageName).flatMap(
          (name) =>
            [
              [name, sizeBytes],
              [repositoryOf(name), SHARED_LAYERS * sizeBytes],
            ] as const,
        ),
      ),
    );
    return sizes.get(image) ?? sizes.get(repositoryOf(image)) ?? 0;
  };
}

export function nodeUse(record: KeyValue | undefined): NodeUse {
  const { pods, hostPorts, ...amounts } = allocated(readAllocation(record));
  return { record, ...amounts, podCount: pods, hostPorts: new Set(hostPorts) };
}

/** Whether all fields that the filters use are equal. Most changes of a Node only update its status. */
export function sameTraits(a: Stored<'Node'>, b: Stored<'Node'>): boolean {
  const text = (node: Stored<'Node'>): string => {
    const traits = nodeTraits(node);
    return JSON.stringify({ ...traits, drivers: [...traits.drivers] });
  };
  return text(a) === text(b);
}
