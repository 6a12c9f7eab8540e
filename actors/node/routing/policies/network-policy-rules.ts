// Parses a NetworkPolicy into a `TrafficPolicy`.

import type { NetworkPolicyPeer, NetworkPolicyPort } from 'kubernetes-types/networking/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseCidr } from '../../../values/cidr.ts';
import { selectorOf } from '../../../kinds/values/label-selectors.ts';
import { admittingProxy } from './proxy-identity.ts';
import type {
  RulePeer,
  PodSelection,
  PortMatch,
  Protocol,
  TrafficPolicy,
  TrafficRule,
} from './traffic-policy.ts';

export const LAST_PORT = 65_535;

export function trafficPolicyOf({ metadata, spec }: Stored<'NetworkPolicy'>): TrafficPolicy {
  const { name, namespace } = metadata;
  const { podSelector = {}, policyTypes, ingress = [], egress = [] } = spec ?? {};
  // Without `policyTypes`, a policy applies to ingress, and to egress only if it has egress rules.
  const types = policyTypes ?? (egress.length > 0 ? ['Ingress', 'Egress'] : ['Ingress']);
  const rule = (
    ports: readonly NetworkPolicyPort[] | undefined,
    peers: readonly NetworkPolicyPeer[] | undefined,
  ): TrafficRule => ({
    action: 'allow',
    ends: isMissing(peers) ? 'all' : peers.flatMap((peer) => endOf(peer, namespace)),
    ports: isMissing(ports) ? 'all' : ports.map(portOf),
  });
  return {
    name: `networkpolicy ${namespace}/${name}`,
    tier: 'namespace',
    // Fail closed: an invalid selector selects every pod as the subject, and no pod as a peer.
    covers: { namespace, namespaces: [], pods: selectorOf(podSelector) ?? [] },
    ...(types.includes('Ingress') && {
      in: ingress.map(({ ports, from }) => admittingProxy(rule(ports, from))),
    }),
    ...(types.includes('Egress') && { out: egress.map(({ ports, to }) => rule(ports, to)) }),
  };
}

/** An empty list of peers or ports matches everything, like a missing one. */
const isMissing = (list: readonly unknown[] | undefined): list is undefined | readonly [] =>
  list === undefined || list.length === 0;

function endOf(peer: NetworkPolicyPeer, namespace: string): readonly RulePeer[] {
  const { ipBlock } = peer;
  if (ipBlock === undefined) {
    const choice = choiceOf(peer, namespace);
    return choice === undefined ? [] : [{ type: 'pods', choice }];
  }
  const range = parseCidr(ipBlock.cidr);
  if (range === undefined) return [];
  const except = (ipBlock.except ?? []).flatMap((text) => parseCidr(text) ?? []);
  const isRead = except.length === (ipBlock.except ?? []).length;
  return isRead ? [{ type: 'range', range, except }] : [];
}

/** Without a namespaceSelector, the policy's own namespace applies. */
function choiceOf(
  { podSelector, namespaceSelector }: Pick<NetworkPolicyPeer, 'podSelector' | 'namespaceSelector'>,
  namespace: string,
): PodSelection | undefined {
  const pods = selectorOf(podSelector ?? {});
  const namespaces = selectorOf(namespaceSelector ?? {});
  return pods && namespaces && { ...(namespaceSelector ? {} : { namespace }), namespaces, pods };
}

function portOf({ protocol = 'TCP', port, endPort }: NetworkPolicyPort): PortMatch {
  if (typeof port === 'string') return { protocol: protocol as Protocol, name: port };
  const [first, last] = port === undefined ? [1, LAST_PORT] : [port, endPort ?? port];
  return { protocol: protocol as Protocol, first, last };
}
