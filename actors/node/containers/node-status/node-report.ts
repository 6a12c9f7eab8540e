// Updates a running node's status: pressure conditions and the list of images. Pure.

import type { ContainerImage, Node, NodeCondition, Taint } from 'kubernetes-types/core/v1.d.ts';
import { SHUTDOWN_TAINT } from '../../../kinds/core/node-status.ts';
import { withCondition, withoutCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import {
  INGRESS_CONDITION,
  readinessCondition,
  type IngressReadiness,
} from '../../../objects/ingress/ingress-readiness.ts';
import type { HeldImage } from '../../../objects/images/image-store.ts';
import type { Pressure } from '../pressure/signals.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { NODE_IMAGES_LIMIT } from '../../../objects/images/node-images.ts';

/** Kubernetes' texts for each condition: the taint that keeps pods away, and the reasons with and without a shortage. */
const PRESSURES: Readonly<
  Record<Pressure, { readonly taint: string; readonly short: string; readonly enough: string }>
> = {
  MemoryPressure: {
    taint: 'node.kubernetes.io/memory-pressure',
    short: 'KubeletHasInsufficientMemory',
    enough: 'KubeletHasSufficientMemory',
  },
  DiskPressure: {
    taint: 'node.kubernetes.io/disk-pressure',
    short: 'KubeletHasDiskPressure',
    enough: 'KubeletHasNoDiskPressure',
  },
  PIDPressure: {
    taint: 'node.kubernetes.io/pid-pressure',
    short: 'KubeletHasInsufficientPID',
    enough: 'KubeletHasSufficientPID',
  },
};

const RESOURCES: Readonly<Record<Pressure, string>> = {
  MemoryPressure: 'memory',
  DiskPressure: 'disk space',
  PIDPressure: 'process ids',
};

const pressureNames = Object.keys(PRESSURES) as Pressure[];

/** Sets these pressure conditions to True and the others to False. */
export function withPressures(
  conditions: readonly NodeCondition[] | undefined,
  pressures: ReadonlySet<Pressure>,
  nowMs: number,
): NodeCondition[] {
  const now = timestamp(nowMs);
  let next: readonly NodeCondition[] = conditions ?? [];
  for (const type of pressureNames) {
    const isShort = pressures.has(type);
    const { short, enough } = PRESSURES[type];
    next = withCondition<NodeCondition>(
      next,
      {
        type,
        status: isShort ? 'True' : 'False',
        reason: isShort ? short : enough,
        message: `the machine has ${isShort ? 'too little' : 'enough'} ${RESOURCES[type]} left`,
      },
      now,
    );
  }
  return [...next];
}

/** The taints that keep new pods away while the node is under pressure. Unrelated taints stay. */
function pressureTaints(
  taints: readonly Taint[],
  pressures: ReadonlySet<Pressure>,
  nowMs: number,
): readonly Taint[] {
  const keyOf = (pressure: Pressure): string => PRESSURES[pressure].taint;
  const lifted = new Set(pressureNames.filter((name) => !pressures.has(name)).map(keyOf));
  const remaining = taints.filter(({ key }) => !lifted.has(key));
  const added = [...pressures]
    .map(keyOf)
    .filter((key) => !remaining.some((taint) => taint.key === key))
    .map((key) => ({ key, effect: 'NoSchedule', timeAdded: timestamp(nowMs) }));
  return [...remaining, ...added];
}

/** As in Kubernetes, the Node status lists only some names of each image. */
const NAMES_LIMIT = 5;

export const reportedImages = (images: readonly HeldImage[]): ContainerImage[] =>
  images
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes || (a.id < b.id ? -1 : 1))
    .slice(0, NODE_IMAGES_LIMIT)
    .map(({ digests, tags, sizeBytes }) => ({
      names: [...digests, ...tags].slice(0, NAMES_LIMIT),
      sizeBytes,
    }));

/** The devices of each resource that a device plugin provides. */
export type DeviceCounts = ReadonlyMap<
  string,
  { readonly total: number; readonly healthy: number }
>;

export interface NodeReport {
  readonly devices?: DeviceCounts;
  /** Undefined until the machine was checked. */
  readonly pressures: ReadonlySet<Pressure> | undefined;
  /** Undefined when the driver uses no images, or when the images are not known yet. */
  readonly images: readonly HeldImage[] | undefined;
  /** The engine's name and version; undefined when there is none, or when it is not known yet. */
  readonly engine?: string | undefined;
  /**
   * The engine does not answer: running containers continue, but new ones could not start. Undefined until the engine
   * was asked.
   */
  readonly isEngineAway?: boolean | undefined;
  readonly isShuttingDown?: boolean;
  /**
   * Undefined until the ingress readiness is known. The inner `ingress` is undefined if this machine has no Ingress to
   * serve.
   */
  readonly ingress?: { readonly ingress: IngressReadiness | undefined };
}

/** The taint that keeps new pods away until the engine is back. */
export const ENGINE_UNAVAILABLE_TAINT = 'skein.dev/container-engine-unavailable';

/** Adds or removes a NoSchedule taint. If `isWanted` is not known, the taints stay as they are. */
function withTaint(
  taints: readonly Taint[],
  key: string,
  isWanted: boolean | undefined,
  nowMs: number,
): readonly Taint[] {
  const others = taints.filter((taint) => taint.key !== key);
  if (isWanted === undefined || isWanted === others.length < taints.length) return taints;
  return isWanted
    ? [...taints, { key, effect: 'NoSchedule', timeAdded: timestamp(nowMs) }]
    : others;
}

type Quantities = Readonly<Record<string, string>>;

const isExtended = (resource: string): boolean => resource.includes('/');

/**
 * The extended resources, such as `example.com/gpu`, which users or controllers have written into a Node's capacity.
 */
export const advertised = (capacity: Quantities = {}): Quantities =>
  Object.fromEntries(Object.entries(capacity).filter(([name]) => isExtended(name)));

/**
 * Makes all extended resources in the Node's capacity allocatable, and removes those that it no longer has. Of a
 * plugin's devices, only the healthy ones are allocatable.
 */
function withAdvertised(status: Node['status'], devices: DeviceCounts = new Map()): Node['status'] {
  const counted = (field: 'total' | 'healthy'): Quantities =>
    Object.fromEntries([...devices].map(([name, counts]) => [name, String(counts[field])]));
  const { capacity, allocatable } = status ?? {};
  const own = Object.entries(allocatable ?? {}).filter(([name]) => !isExtended(name));
  const next = { ...Object.fromEntries(own), ...advertised(capacity), ...counted('healthy') };
  if (Object.keys(next).length === 0) return status;
  return {
    ...status,
    ...(devices.size > 0 && { capacity: { ...capacity, ...counted('total') } }),
    allocatable: next,
  };
}

function withIngress(
  conditions: readonly NodeCondition[],
  { ingress }: NonNullable<NodeReport['ingress']>,
  nowMs: number,
): readonly NodeCondition[] {
  return ingress === undefined
    ? withoutCondition(conditions, INGRESS_CONDITION)
    : withCondition<NodeCondition>(conditions, readinessCondition(ingress), timestamp(nowMs));
}

/** The updated Node; equal to `node` when nothing has changed. */
export function reportedNode<N extends Stored<'Node'>>(
  node: N,
  report: NodeReport,
  nowMs: number,
): N {
  const { pressures, images, engine, isEngineAway } = report;
  const info = node.status?.nodeInfo;
  const pressing =
    pressures === undefined
      ? node.status?.conditions
      : withPressures(node.status?.conditions, pressures, nowMs);
  const conditions =
    report.ingress === undefined ? pressing : withIngress(pressing ?? [], report.ingress, nowMs);
  const { taints: known = [], ...spec } = node.spec ?? {};
  const pressed = pressures === undefined ? known : pressureTaints(known, pressures, nowMs);
  const withEngine = withTaint(pressed, ENGINE_UNAVAILABLE_TAINT, isEngineAway, nowMs);
  const taints = withTaint(withEngine, SHUTDOWN_TAINT, report.isShuttingDown === true, nowMs);
  return {
    ...node,
    spec: { ...spec, ...(taints.length > 0 && { taints }) },
    status: {
      ...withAdvertised(node.status, report.devices),
      ...(conditions !== undefined && { conditions: [...conditions] }),
      ...(images !== undefined && { images: reportedImages(images) }),
      ...(engine !== undefined &&
        info !== undefined && { nodeInfo: { ...info, containerRuntimeVersion: engine } }),
    },
  };
}
