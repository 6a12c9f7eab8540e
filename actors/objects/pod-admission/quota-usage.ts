// Counts what an object uses of a ResourceQuota.

import type {
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  ScopedResourceSelectorRequirement,
  Service,
} from 'kubernetes-types/core/v1.d.ts';
import { kindDefinition } from '../../kinds/kind-table.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { isSuperseded, qosClassOf } from '../../kinds/pod/pod-status.ts';
import type { Quantity } from '../../values/quantity.ts';
import { addQuantities, parseQuantity } from '../../values/quantity.ts';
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

/** A finished pod uses no resources, but still counts as an object. */
const hasEnded = ({ status }: Pod): boolean =>
  status?.phase === 'Succeeded' || status?.phase === 'Failed';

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
  return usage;
}

function addPod(usage: Map<string, Quantity>, pod: Pod): void {
  if (hasEnded(pod)) return;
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

/** Whether the quota applies to this object: its scopes select pods. */
export function isScoped({ spec }: Readonly<ResourceQuota>, object: KubernetesObject): boolean {
  const named = (spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' }));
  const scopes = [...named, ...(spec?.scopeSelector?.matchExpressions ?? [])];
  return scopes.every((scope) => isInScope(scope as ScopedResourceSelectorRequirement, object));
}

function isInScope(
  { scopeName, operator, values = [] }: ScopedResourceSelectorRequirement,
  object: KubernetesObject,
): boolean {
  if (object.kind !== 'Pod') return false;
  const pod = object as Pod;
  switch (scopeName) {
    case 'BestEffort':
      return qosClassOf(pod) === 'BestEffort';
    case 'NotBestEffort':
      return qosClassOf(pod) !== 'BestEffort';
    case 'Terminating':
      return pod.spec?.activeDeadlineSeconds !== undefined;
    case 'NotTerminating':
      return pod.spec?.activeDeadlineSeconds === undefined;
    case 'PriorityClass': {
      const name = pod.spec?.priorityClassName ?? '';
      if (operator === 'Exists') return name !== '';
      if (operator === 'DoesNotExist') return name === '';
      return values.includes(name) === (operator === 'In');
    }
    default:
      return false;
  }
}
