// The dominant resource share of a namespace's Jobs: the largest fraction of any resource of the zone that they hold.
// It decides which namespace goes next. Pure.

import { jobOf } from '../../../kinds/batch/batch-options.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { podRequests, type PodAllocation } from '../../../kinds/pod/pod-requests.ts';
import { isPodHolding } from '../../../kinds/pod/pod-status.ts';
import type { ObjectChange } from '../../../objects/objects.ts';
import type { ClusterView } from '../cluster-view.ts';

/** Quantities keyed by resource name. */
export type Amounts = ReadonlyMap<string, number>;

export const NOTHING: Amounts = new Map();

/** The resources that a pod requests or a node offers. */
export const amountsOf = ({
  cpuMillis,
  memoryBytes,
  others = {},
  pods = 1,
}: Pick<PodAllocation, 'cpuMillis' | 'memoryBytes' | 'others'> & { pods?: number }): Amounts =>
  new Map([['cpu', cpuMillis], ['memory', memoryBytes], ['pods', pods], ...Object.entries(others)]);

export function plus(one: Amounts, other: Amounts, sign: 1 | -1 = 1): Amounts {
  const sum = new Map(one);
  for (const [name, amount] of other) sum.set(name, (sum.get(name) ?? 0) + sign * amount);
  return sum;
}

export const sumOf = (all: readonly Amounts[]): Amounts => {
  const sum = new Map<string, number>();
  for (const one of all) {
    for (const [name, amount] of one) sum.set(name, (sum.get(name) ?? 0) + amount);
  }
  return sum;
};

/** From 0 to 1: the largest fraction that is held of any resource of the zone. */
export const shareOf = (held: Amounts, zone: Amounts): number =>
  Math.max(
    0,
    ...[...held].map(([name, amount]) => {
      const all = zone.get(name) ?? 0;
      return all === 0 ? 0 : amount / all;
    }),
  );

export interface Holdings {
  /** Call this for each changed pod. Pods without a Job cost only one check. */
  readonly follow: (change: Pick<ObjectChange<'Pod'>, 'object' | 'previous'>) => void;
  /** The resources held by the running pods of a namespace's Jobs. */
  readonly of: (namespace: string) => Amounts;
}

export function createHoldings(pods: readonly Stored<'Pod'>[]): Holdings {
  const byNamespace = new Map<string, Amounts>();
  /** The resources that each pod holds, keyed by pod uid. */
  const held = new Map<string, Amounts>();
  const follow: Holdings['follow'] = ({ object, previous }) => {
    const pod = object ?? previous;
    if (pod === undefined || jobOf(pod) === undefined) return;
    const { uid, namespace } = pod.metadata;
    const before = held.get(uid) ?? NOTHING;
    const isHolding = object !== undefined && isPodHolding(object);
    const now = isHolding ? amountsOf(podRequests(object)) : NOTHING;
    if (before === NOTHING && now === NOTHING) return;
    const sum = plus(plus(byNamespace.get(namespace) ?? NOTHING, before, -1), now);
    if (isHolding) held.set(uid, now);
    else held.delete(uid);
    if ([...sum.values()].some((amount) => amount > 0)) byNamespace.set(namespace, sum);
    else byNamespace.delete(namespace);
  };
  for (const object of pods) follow({ object, previous: undefined });
  return { follow, of: (namespace) => byNamespace.get(namespace) ?? NOTHING };
}

/** The total allocatable resources of all nodes. */
export const zoneAmounts = ({ nodes }: Pick<ClusterView, 'nodes'>): Amounts =>
  sumOf(nodes.map(({ traits }) => amountsOf(traits.allocatable)));
