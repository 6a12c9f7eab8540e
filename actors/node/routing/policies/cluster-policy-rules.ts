// Parses a ClusterNetworkPolicy: cluster-wide rules that are evaluated before or after namespaced NetworkPolicies.

import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import { parseCidr } from '../../../values/cidr.ts';
import { selectorOf } from '../../../kinds/values/label-selectors.ts';
import { LAST_PORT } from './network-policy-rules.ts';
import { admittingProxy } from './proxy-identity.ts';
import type {
  RulePeer,
  PodSelection,
  PortMatch,
  Protocol,
  TrafficPolicy,
  TrafficRule,
} from './traffic-policy.ts';

interface PodsPeer {
  readonly namespaces?: LabelSelector;
  readonly pods?: {
    readonly namespaceSelector?: LabelSelector;
    readonly podSelector?: LabelSelector;
  };
}

interface Peer extends PodsPeer {
  readonly networks?: readonly string[];
  readonly nodes?: LabelSelector;
}

interface PortSpec {
  readonly destinationPort?: {
    readonly number?: number;
    readonly range?: { readonly start: number; readonly end: number };
  };
}

interface ProtocolSpec {
  readonly tcp?: PortSpec;
  readonly udp?: PortSpec;
  readonly sctp?: PortSpec;
  readonly destinationNamedPort?: string;
}

interface Rule {
  readonly action: 'Accept' | 'Deny' | 'Pass';
  readonly from?: readonly Peer[];
  readonly to?: readonly Peer[];
  readonly protocols?: readonly ProtocolSpec[];
}

/** The fields that are read here. The CRD has validated them, unless a user has replaced it. */
export interface ClusterNetworkPolicy {
  readonly metadata?: { readonly name?: string };
  readonly spec?: {
    readonly tier: 'Admin' | 'Baseline';
    readonly priority: number;
    readonly subject: PodsPeer;
    readonly ingress?: readonly Rule[];
    readonly egress?: readonly Rule[];
  };
}

const ACTIONS = { Accept: 'allow', Deny: 'refuse', Pass: 'pass' } as const;

/** Undefined if the subject cannot be parsed; such a policy selects no pods. */
export function clusterPolicyOf({
  metadata,
  spec,
}: ClusterNetworkPolicy): TrafficPolicy | undefined {
  const covers = spec?.subject && choiceOf(spec.subject);
  if (covers === undefined) return undefined;
  const { tier, ingress = [], egress = [] } = spec!;
  return {
    name: `clusternetworkpolicy ${metadata?.name}`,
    tier: tier === 'Admin' ? 'admin' : 'baseline',
    covers,
    ...(ingress.length > 0 && {
      in: ingress.map((rule) => admittingProxy(ruleOf(rule, rule.from))),
    }),
    ...(egress.length > 0 && { out: egress.map((rule) => ruleOf(rule, rule.to)) }),
  };
}

/**
 * A later version of the CRD may allow fields that are unknown here. The rule then fails closed: an accept rule matches
 * less, and a deny or pass rule denies all peers.
 */
function ruleOf({ action, protocols }: Rule, peers: readonly Peer[] = []): TrafficRule {
  const ends = peers.map(endsOf);
  const ports = protocols?.map(portOf);
  const isUnknown =
    !Object.hasOwn(ACTIONS, action) ||
    ends.includes(undefined) ||
    (ports?.includes(undefined) ?? false);
  if (isUnknown && action !== 'Accept') return { action: 'refuse', ends: 'all', ports: 'all' };
  return {
    action: ACTIONS[action],
    ends: ends.flatMap((one) => one ?? []),
    ports: ports === undefined ? 'all' : ports.flatMap((port) => port ?? []),
  };
}

function endsOf(peer: Peer): readonly RulePeer[] | undefined {
  const choice = choiceOf(peer);
  if (choice !== undefined) return [{ type: 'pods', choice }];
  const nodes = selectorOf(peer.nodes);
  if (nodes !== undefined) return [{ type: 'machines', nodes }];
  return peer.networks?.flatMap((text): readonly RulePeer[] => {
    const range = parseCidr(text);
    return range === undefined ? [] : [{ type: 'range', range, except: [] }];
  });
}

/** Undefined for peers that are not pods, and if a selector has an invalid operator. */
function choiceOf({ namespaces, pods }: PodsPeer): PodSelection | undefined {
  const spaces = selectorOf(namespaces ?? (pods && (pods.namespaceSelector ?? {})));
  const chosen = selectorOf(pods?.podSelector ?? {});
  return spaces && chosen && { namespaces: spaces, pods: chosen };
}

function portOf({ destinationNamedPort, ...byProtocol }: ProtocolSpec): PortMatch | undefined {
  if (destinationNamedPort !== undefined) {
    return { protocol: undefined, name: destinationNamedPort };
  }
  for (const protocol of ['tcp', 'udp', 'sctp'] as const) {
    const portSpec = byProtocol[protocol];
    if (portSpec === undefined) continue;
    const { number, range } = portSpec.destinationPort ?? { range: { start: 1, end: LAST_PORT } };
    const first = number ?? range?.start;
    const last = number ?? range?.end;
    if (!isPort(first) || !isPort(last)) return undefined;
    return { protocol: protocol.toUpperCase() as Protocol, first, last };
  }
  return undefined;
}

/** Port numbers are validated, because they go into nftables rules verbatim. */
const isPort = (port: number | undefined): port is number =>
  Number.isInteger(port) && port! >= 1 && port! <= LAST_PORT;
