// Counts what an object uses of a ResourceQuota.

import type { PersistentVolumeClaim, Pod, Service } from 'kubernetes-types/core/v1.d.ts';
import { kindDefinition } from '../../kinds/kind-table.ts';
import { isCustom, type KindId, type KubernetesObject } from '../../kinds/kinds.ts';
import { isPodTerminal, isSuperseded } from '../../kinds/pod/pod-status.ts';
import type { ResourceClaim } from '../../kinds/resource/device-kinds.ts';
import { addQuantities, parseQuantity, type Quantity } from '../../values/quantity.ts';
import { podAmounts } from './limit-range.ts';

export type Usage = ReadonlyMap<string, Quantity>;

const ONE = parseQuantity('1')!;
const counted = (count: number): Quantity => ({ ...ONE, nanos: ONE.nanos * BigInt(count) });

/** Kinds that quotas may name by their plural alone, a syntax that predates the `count/` prefix. */
const COUNTED_BY_PLURAL: ReadonlyMap<KindId, string> = new Map([
  ['ConfigMap', 'configmaps'],
  ['PersistentVolumeClaim', 'persistentvolumeclaims'],
  ['ReplicationController', 'replicationcontrollers'],
  ['ResourceQuota', 'resourcequotas'],
  ['Secret', 'secrets'],
  ['Service', 'services'],
]);

const DEVICES_OF_CLASS = '.deviceclass.resource.k8s.io/devices';
/** A request for all matching devices counts as the most that a claim can get. */
const ALL_DEVICES = 32;

/** The name for a count in quotas, such as `count/deployments.apps`. */
export function countName(kind: KindId): string {
  if (isCustom(kind)) return `count/${kind}`;
  const { plural, group } = kindDefinition(kind).names;
  return `count/${plural}${group === '' ? '' : `.${group}`}`;
}

/** Matches the quota resource names that apply to pods, other than the object count. */
const OF_PODS =
  /^(pods$|cpu$|memory$|ephemeral-storage$|hugepages-|limits\.|requests\.(?!storage$))/;

/** Whether objects of this kind can use the resource with this name. */
export function mayUse(kind: KindId, name: string): boolean {
  if (name === countName(kind)) return true;
  if (kind === 'Pod') return OF_PODS.test(name);
  if (kind === 'ResourceClaim') return name.endsWith(DEVICES_OF_CLASS);
  if (kind === 'PersistentVolumeClaim' && name.includes('storage')) return true;
  return name.split('.', 1)[0] === COUNTED_BY_PLURAL.get(kind);
}

export function usageOf(kind: KindId, object: KubernetesObject): Usage {
  // A superseded pod uses no quota, because its replacement must fit into the quota.
  if (kind === 'Pod' && isSuperseded(object as Pod)) return new Map();
  const usage = new Map([[countName(kind), ONE]]);
  const plural = COUNTED_BY_PLURAL.get(kind);
  if (plural !== undefined) usage.set(plural, ONE);
  if (kind === 'Pod') addPod(usage, object as Pod);
  if (kind === 'PersistentVolumeClaim') addClaim(usage, object as PersistentVolumeClaim);
  if (kind === 'Service') addService(usage, object as Service);
  if (kind === 'ResourceClaim') addDevices(usage, object as ResourceClaim);
  return usage;
}

function addPod(usage: Map<string, Quantity>, pod: Pod): void {
  if (isPodTerminal(pod)) return;
  usage.set('pods', ONE);
  const overhead = pod.spec?.overhead ?? {};
  for (const what of ['requests', 'limits'] as const) {
    for (const [name, text] of Object.entries(podAmounts(pod, what))) {
      const amount = addQuantities(parseQuantity(text)!, parseQuantity(overhead[name] ?? '0')!);
      usage.set(`${what}.${name}`, amount);
      if (what === 'requests') usage.set(name, amount);
    }
  }
}

function addClaim(usage: Map<string, Quantity>, { spec }: PersistentVolumeClaim): void {
  const storage = parseQuantity(spec?.resources?.requests?.['storage'] ?? '0')!;
  usage.set('requests.storage', storage);
  const ofClass = `${spec?.storageClassName ?? ''}.storageclass.storage.k8s.io`;
  usage.set(`${ofClass}/requests.storage`, storage);
  usage.set(`${ofClass}/persistentvolumeclaims`, ONE);
}

function addService(usage: Map<string, Quantity>, { spec }: Service): void {
  const { type, ports = [] } = spec ?? {};
  if (type === 'LoadBalancer') usage.set('services.loadbalancers', ONE);
  if (type === 'LoadBalancer' || type === 'NodePort') {
    usage.set('services.nodeports', counted(ports.length));
  }
}

/** A request with alternatives counts, for each class, as its largest alternative of that class. */
function addDevices(usage: Map<string, Quantity>, { spec }: ResourceClaim): void {
  for (const { exactly, firstAvailable = [] } of spec?.devices?.requests ?? []) {
    const largest = new Map<string, number>();
    for (const { deviceClassName, allocationMode, count = 1 } of exactly
      ? [exactly]
      : firstAvailable) {
      const name = `${deviceClassName}${DEVICES_OF_CLASS}`;
      const devices = allocationMode === 'All' ? ALL_DEVICES : count;
      largest.set(name, Math.max(devices, largest.get(name) ?? 0));
    }
    for (const [name, devices] of largest) {
      usage.set(name, addQuantities(usage.get(name) ?? counted(0), counted(devices)));
    }
  }
}
