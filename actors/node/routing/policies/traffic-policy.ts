// What policies come down to, whatever their kind: whom one covers, and what it lets in and out.

import type { Cidr } from '../../../values/cidr.ts';
import type { Selector } from '../../../kinds/values/label-selectors.ts';

/** Seen from the pod that a policy covers. */
export type Direction = 'in' | 'out';

export type Protocol = 'TCP' | 'UDP' | 'SCTP';

/** Pods by their labels and those of their namespace. Pods in the network of their machine are never among them. */
export interface PodChoice {
  /** The only namespace. Without it, all that `namespaces` selects. */
  readonly namespace?: string;
  readonly namespaces: Selector;
  readonly pods: Selector;
}

/** Who is at the other end of a connection. */
export type End =
  | { readonly type: 'pods'; readonly choice: PodChoice }
  | { readonly type: 'range'; readonly range: Cidr; readonly except: readonly Cidr[] }
  | { readonly type: 'machines'; readonly nodes: Selector };

/** Ports of the pod or machine that is connected to. A name means another number in each pod. */
export type PortMatch =
  | { readonly protocol: Protocol; readonly first: number; readonly last: number }
  | { readonly protocol: Protocol | undefined; readonly name: string };

export interface TrafficRule {
  /** `pass` leaves the decision to the next tier. */
  readonly action: 'allow' | 'refuse' | 'pass';
  /** One of them must fit. */
  readonly ends: readonly End[] | 'all';
  readonly ports: readonly PortMatch[] | 'all';
}

/**
 * Tiers decide one after the other. In `admin` and `baseline` the first rule that fits decides. In `namespace` a pod
 * that a policy covers is closed but for what some policy allows.
 */
export type Tier = 'admin' | 'namespace' | 'baseline';

export interface TrafficPolicy {
  /** As people name it, such as `networkpolicy shop/web`. */
  readonly name: string;
  readonly tier: Tier;
  readonly covers: PodChoice;
  /** Absent where the policy says nothing about the direction. */
  readonly in?: readonly TrafficRule[];
  readonly out?: readonly TrafficRule[];
}
