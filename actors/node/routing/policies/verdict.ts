// Evaluates the network policies of both ends for one connection. Pure.

import { cidrContains, type Address, type Cidr } from '../../../values/cidr.ts';
import { matchesLabels, type Labels } from '../../../kinds/values/label-selectors.ts';
import type {
  Direction,
  RulePeer,
  PodSelection,
  PortMatch,
  Tier,
  TrafficPolicy,
  TrafficRule,
} from './traffic-policy.ts';

export interface NamedPort {
  readonly name: string;
  readonly protocol: string;
  readonly port: number;
}

/** The properties of a pod that selectors and named ports are evaluated against. */
export interface PodTraits {
  readonly uid: string;
  readonly namespace: string;
  readonly namespaceLabels: Labels;
  readonly labels: Labels;
  readonly ports: readonly NamedPort[];
}

/** One end of a connection: a pod, a node of the cluster, or an external host. */
export interface ConnectionEnd {
  readonly addresses: readonly Address[];
  /** Absent for `hostNetwork` pods. */
  readonly pod?: PodTraits;
  /** The labels of the Node, if this end of the connection is a node. */
  readonly machine?: Labels | undefined;
  readonly isProxy?: boolean;
  /**
   * Set for an end inside another zone, whose own address means nothing here: this zone's pod ranges, in which a local
   * pod would have its address.
   */
  readonly standsForRanges?: readonly Cidr[];
  /** A pod of another zone in a namespace that this zone does not share, so that none of its labels are known. */
  readonly isForeignPod?: boolean;
}

export interface Connection {
  readonly from: ConnectionEnd;
  readonly to: ConnectionEnd;
  readonly port: number;
  readonly protocol: string;
}

/** Why a connection is refused. */
export interface PolicyDenial {
  readonly direction: Direction;
  /** The names of the policies involved. */
  readonly policies: readonly string[];
}

export const isChosen = (choice: PodSelection, pod: PodTraits): boolean =>
  (choice.namespace === undefined || choice.namespace === pod.namespace) &&
  matchesLabels(choice.namespaces, pod.namespaceLabels) &&
  matchesLabels(choice.pods, pod.labels);

/** The policies that select the pod in this direction. */
export const policiesSelecting = (
  policies: readonly TrafficPolicy[],
  pod: PodTraits,
  direction: Direction,
): readonly TrafficPolicy[] =>
  policies.filter((policy) => policy[direction] !== undefined && isChosen(policy.covers, pod));

/** `policies` are the cluster policies and those of the pods' namespaces, in order. Undefined means allowed. */
export function refusalOf(
  policies: readonly TrafficPolicy[],
  connection: Connection,
): PolicyDenial | undefined {
  const { from, to } = connection;
  // A pod always reaches itself.
  if (from.pod !== undefined && from.pod.uid === to.pod?.uid) return undefined;
  return refusalAt(policies, connection, 'out') ?? refusalAt(policies, connection, 'in');
}

/** Evaluates only the policies of one end: the source's for `out`, the destination's for `in`. */
export function refusalAt(
  policies: readonly TrafficPolicy[],
  connection: Connection,
  direction: Direction,
): PolicyDenial | undefined {
  const { pod } = direction === 'in' ? connection.to : connection.from;
  if (pod === undefined) return undefined;
  const other = direction === 'in' ? connection.from : connection.to;
  const fits = ({ action, ends, ports }: TrafficRule): boolean =>
    (ends === 'all' || ends.some((end) => isAt(end, other) || isRemoteAt(end, other, action))) &&
    (ports === 'all' || ports.some((port) => isPort(port, connection)));
  const own = policiesSelecting(policies, pod, direction);
  const of = (tier: Tier): readonly TrafficPolicy[] => own.filter((one) => one.tier === tier);
  /** The first matching rule, with the name of its policy. */
  const first = (tier: Tier): { rule: TrafficRule; name: string } | undefined => {
    for (const policy of of(tier)) {
      const rule = policy[direction]!.find(fits);
      if (rule !== undefined) return { rule, name: policy.name };
    }
    return undefined;
  };
  const byTier = (tier: 'admin' | 'baseline'): 'allow' | 'pass' | PolicyDenial => {
    const found = first(tier);
    if (found === undefined || found.rule.action === 'pass') return 'pass';
    return found.rule.action === 'allow' ? 'allow' : { direction, policies: [found.name] };
  };
  const order = byTier('admin');
  if (order !== 'pass') return order === 'allow' ? undefined : order;
  const closing = of('namespace');
  if (closing.length > 0) {
    if (first('namespace') !== undefined) return undefined;
    return { direction, policies: closing.map(({ name }) => name) };
  }
  const last = byTier('baseline');
  return typeof last === 'string' ? undefined : last;
}

function isAt(end: RulePeer, { pod, addresses, machine, isProxy }: ConnectionEnd): boolean {
  switch (end.type) {
    case 'proxy':
      return isProxy === true;
    case 'pods':
      return pod !== undefined && isChosen(end.choice, pod);
    case 'machines':
      return machine !== undefined && matchesLabels(end.nodes, machine);
    case 'range':
      return addresses.some((address) => {
        const whole = { address, bits: address.toByteArray().length * 8 };
        return (
          cidrContains(end.range, whole) && !end.except.some((part) => cidrContains(part, whole))
        );
      });
  }
}

/**
 * What is unknown about an end in another zone never lets it in: a rule that allows must select every pod, and a rule
 * that refuses applies if it could be meant for this one.
 */
function isRemoteAt(
  end: RulePeer,
  { standsForRanges = [], isForeignPod }: ConnectionEnd,
  action: TrafficRule['action'],
): boolean {
  if (end.type === 'pods' && isForeignPod === true) {
    const { namespace, namespaces, pods } = end.choice;
    return (
      action === 'refuse' || (namespace === undefined && namespaces.length + pods.length === 0)
    );
  }
  if (end.type !== 'range') return false;
  const isExcepted = (pods: Cidr): boolean =>
    end.except.some((part) => cidrContains(part, pods) || cidrContains(pods, part));
  return standsForRanges.some(
    (pods) =>
      cidrContains(end.range, pods) &&
      (action === 'refuse' || (end.range.bits === 0 && !isExcepted(pods))),
  );
}

/** Named ports are resolved in the destination pod. */
function isPort(match: PortMatch, { to, port, protocol }: Connection): boolean {
  if ('first' in match) {
    return match.protocol === protocol && match.first <= port && port <= match.last;
  }
  if (match.protocol !== undefined && match.protocol !== protocol) return false;
  const isNamed = (one: NamedPort): boolean =>
    one.name === match.name && one.port === port && one.protocol === protocol;
  return to.pod?.ports.some(isNamed) ?? false;
}
