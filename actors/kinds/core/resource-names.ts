// The resource names that containers, namespaces and quotas may use, such as `cpu` or `requests.storage`.

import { qualifiedNameProblems } from '../../values/name-rules.ts';

type Problems = readonly string[];

const OF_CONTAINERS: ReadonlySet<string> = new Set(['cpu', 'ephemeral-storage', 'memory']);

const OF_STORAGE: ReadonlySet<string> = new Set(['requests.storage', 'storage']);

/** Objects that a quota counts. */
const COUNTED: ReadonlySet<string> = new Set([
  'configmaps',
  'persistentvolumeclaims',
  'pods',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'services',
  'services.loadbalancers',
  'services.nodeports',
]);

/** Resources of pods under the names that a quota uses. Quotas with scopes for pods may contain only these. */
const OF_PODS: ReadonlySet<string> = new Set([
  'cpu',
  'ephemeral-storage',
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'memory',
  'pods',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
]);

const isHugePages = (name: string): boolean => name.startsWith('hugepages-');

const isStandard = (name: string): boolean =>
  OF_CONTAINERS.has(name) ||
  OF_STORAGE.has(name) ||
  COUNTED.has(name) ||
  OF_PODS.has(name) ||
  isHugePages(name);

/** Checks the name of a resource in any object of a namespace. */
export function resourceProblems(name: string): Problems {
  const problems = qualifiedNameProblems(name);
  if (problems.length > 0 || name.includes('/') || isStandard(name)) return problems;
  return ['must be a standard resource type or fully qualified'];
}

/** Whether Kubernetes itself defines the resource; other domains are for devices and the like. */
const isNative = (name: string): boolean => !name.includes('/') || name.includes('kubernetes.io/');

/** Whether the name is an extended resource. The name must stay valid with the quota prefix `requests.`. */
const isExtended = (name: string): boolean =>
  !isNative(name) &&
  !name.startsWith('requests.') &&
  qualifiedNameProblems(`requests.${name}`).length === 0;

export function containerResourceProblems(name: string): Problems {
  const problems = qualifiedNameProblems(name);
  if (problems.length > 0 || OF_CONTAINERS.has(name) || isHugePages(name)) return problems;
  if (!name.includes('/')) return ['must be a standard resource for containers'];
  return isNative(name) || isExtended(name)
    ? []
    : ["doesn't follow extended resource name standard"];
}

const isQuotaResource = (name: string): boolean =>
  COUNTED.has(name) ||
  OF_PODS.has(name) ||
  name === 'requests.storage' ||
  name.startsWith('hugepages-') ||
  name.startsWith('requests.hugepages-');

export function quotaResourceProblems(name: string): Problems {
  const problems = qualifiedNameProblems(name);
  if (problems.length > 0 || name.includes('/') || isQuotaResource(name)) return problems;
  return ['must be a standard resource for quota'];
}

/** Whether the name is a standard resource that does not belong to pods, so that quota scopes do not apply. */
export const isQuotaBeyondPods = (name: string): boolean =>
  isQuotaResource(name) && !OF_PODS.has(name) && !name.includes('hugepages-');

/** Whether amounts of this resource must be integers. */
export const isWholeNumber = (name: string): boolean => COUNTED.has(name) || isExtended(name);

/** Whether the resource can be overcommitted, so that a limit may exceed the request. */
export const isShareable = (name: string): boolean => isNative(name) && !isHugePages(name);
