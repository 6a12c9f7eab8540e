// The common model of NetworkPolicy and ClusterNetworkPolicy: which pods a policy selects, and its ingress and egress
// rules.

import type { Cidr } from '../../../values/cidr.ts';
import type { Selector } from '../../../kinds/values/label-selectors.ts';

/** From the point of view of the selected pod. */
export type Direction = 'in' | 'out';

export type Protocol = 'TCP' | 'UDP' | 'SCTP';

/** Selects pods by their labels and their namespace's labels. Never selects `hostNetwork` pods. */
export interface PodSelection {
  /** Restricts the selection to one namespace. If absent, all namespaces that `namespaces` selects apply. */
  readonly namespace?: string;
  readonly namespaces: Selector;
  readonly pods: Selector;
}

/** The other end of a connection: a policy peer, in Kubernetes' terms. */
export type RulePeer =
  | { readonly type: 'pods'; readonly choice: PodSelection }
  | { readonly type: 'range'; readonly range: Cidr; readonly except: readonly Cidr[] }
  | { readonly type: 'machines'; readonly nodes: Selector }
  /** The ingress proxy of any machine. */
  | { readonly type: 'proxy' };

/** Destination ports. A named port may resolve to a different number in each pod. */
export type PortMatch =
  | { readonly protocol: Protocol; readonly first: number; readonly last: number }
  | { readonly protocol: Protocol | undefined; readonly name: string };

export interface TrafficRule {
  /** `pass` leaves the decision to the next tier. */
  readonly action: 'allow' | 'refuse' | 'pass';
  /** The rule's peers, of which at least one must match. */
  readonly ends: readonly RulePeer[] | 'all';
  readonly ports: readonly PortMatch[] | 'all';
}

/**
 * Tiers are evaluated in order. In `admin` and `baseline` the first matching rule decides. In `namespace` a selected
 * pod is isolated except for what some policy allows.
 */
export type Tier = 'admin' | 'namespace' | 'baseline';

export interface TrafficPolicy {
  /** The name shown to users, such as `networkpolicy shop/web`. */
  readonly name: string;
  readonly tier: Tier;
  readonly covers: PodSelection;
  /** Absent where the policy says nothing about the direction. */
  readonly in?: readonly TrafficRule[];
  readonly out?: readonly TrafficRule[];
}
