// The resource requests of a pod: the most that the pod needs from its node at any moment of its life.

import type { Pod, PodSpec, ResourceRequirements } from 'kubernetes-types/core/v1.d.ts';
import { quantityMillis, quantityUnits } from '../../values/quantity.ts';
import { hostPortsOf } from './host-ports.ts';

/** The resources of its node that one pod holds. */
export interface PodAllocation {
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  /** Ephemeral storage; absent for the many pods that request none. */
  readonly storageBytes?: number;
  /** Extended resources and huge pages, by name; absent for the many pods that request none. */
  readonly others?: Readonly<Record<string, number>>;
  /** The host ports that the pod uses, in the form of `hostPortsOf`. */
  readonly hostPorts: readonly string[];
}

interface Amounts {
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly storageBytes: number;
  readonly others: Readonly<Record<string, number>>;
}

const NONE: Amounts['others'] = {};
const NOTHING: Amounts = { cpuMillis: 0, memoryBytes: 0, storageBytes: 0, others: NONE };

/**
 * The effective request. Sidecars and containers run together, and each init container before them runs with the
 * sidecars started so far. The larger of the two counts, plus overhead. Requests of the pod as a whole take
 * precedence.
 */
export function podRequests({ spec }: Readonly<Pod>): PodAllocation {
  const whole = withPodLevel(containerRequests(spec), spec);
  const { cpuMillis, memoryBytes, storageBytes, others } = sum(whole, amountsOf(spec?.overhead));
  return {
    cpuMillis,
    memoryBytes,
    ...(storageBytes > 0 && { storageBytes }),
    ...(others !== NONE && { others }),
    hostPorts: hostPortsOf(spec),
  };
}

/** The most that the containers request together at any moment. */
export function containerRequests(spec: Readonly<PodSpec> | undefined): Amounts {
  let sidecars = NOTHING;
  let starting = NOTHING;
  for (const container of spec?.initContainers ?? []) {
    const asked = requestsOf(container.resources);
    if (container.restartPolicy === 'Always') sidecars = sum(sidecars, asked);
    starting = larger(
      starting,
      container.restartPolicy === 'Always' ? sidecars : sum(sidecars, asked),
    );
  }
  const containers = (spec?.containers ?? []).map(({ resources }) => requestsOf(resources));
  return larger(containers.reduce(sum, sidecars), starting);
}

/** The pod-level resources in spec.resources, which exist since Kubernetes 1.34 but not yet in the type declarations. */
export const podLevelResources = (
  spec: Readonly<PodSpec> | undefined,
): ResourceRequirements | undefined =>
  (spec as { readonly resources?: ResourceRequirements } | undefined)?.resources;

function withPodLevel(needed: Amounts, spec: Readonly<PodSpec> | undefined): Amounts {
  const resources = podLevelResources(spec);
  const requests = resources?.requests ?? resources?.limits;
  if (requests === undefined) return needed;
  const whole = amountsOf(requests);
  return {
    cpuMillis: requests['cpu'] === undefined ? needed.cpuMillis : whole.cpuMillis,
    memoryBytes: requests['memory'] === undefined ? needed.memoryBytes : whole.memoryBytes,
    // Kubernetes has no pod-level request for ephemeral storage.
    storageBytes: needed.storageBytes,
    others: joined(needed.others, whole.others, (_needed, wanted) => wanted),
  };
}

const requestsOf = (resources: ResourceRequirements | undefined): Amounts =>
  amountsOf({ ...resources?.limits, ...resources?.requests });

const amountsOf = (amounts: Readonly<Record<string, string>> | undefined): Amounts => ({
  cpuMillis: quantityMillis(amounts?.['cpu']),
  memoryBytes: quantityUnits(amounts?.['memory']),
  storageBytes: quantityUnits(amounts?.['ephemeral-storage']),
  others: otherAmounts(amounts),
});

const COMMON: ReadonlySet<string> = new Set(['cpu', 'memory', 'ephemeral-storage', 'pods']);

/** The amounts of all resources that have no field of their own, without zeros. */
export function otherAmounts(
  amounts: Readonly<Record<string, string>> | undefined,
): Readonly<Record<string, number>> {
  let others = NONE;
  for (const name in amounts) {
    const amount = COMMON.has(name) ? 0 : quantityUnits(amounts[name]);
    if (amount > 0) others = { ...others, [name]: amount };
  }
  return others;
}

function joined(
  left: Amounts['others'],
  right: Amounts['others'],
  join: (left: number, right: number) => number,
): Amounts['others'] {
  if (right === NONE) return left;
  const sums = Object.entries(right).map(([name, amount]) => [name, join(left[name] ?? 0, amount)]);
  return { ...left, ...(Object.fromEntries(sums) as Amounts['others']) };
}

const each =
  (join: (left: number, right: number) => number) =>
  (left: Amounts, right: Amounts): Amounts => ({
    cpuMillis: join(left.cpuMillis, right.cpuMillis),
    memoryBytes: join(left.memoryBytes, right.memoryBytes),
    storageBytes: join(left.storageBytes, right.storageBytes),
    others: joined(left.others, right.others, join),
  });
const sum = each((left, right) => left + right);
const larger = each(Math.max);
