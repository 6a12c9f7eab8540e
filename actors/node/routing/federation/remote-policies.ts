// Evaluates network policies for connections between zones: egress in the client's zone, ingress in the pod's. Pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isSpreadTo } from '../../../objects/federation/charter.ts';
import type { ClientIdentity } from '../../../objects/federation/cross-zone-connection.ts';
import { describePod, type PodDescription } from '../../../objects/federation/endpoint-reports.ts';
import { isWithin } from '../../../objects/routing/foreign-addresses.ts';
import { allServiceRanges } from '../../../objects/routing/added-ranges.ts';
import { networkOf, type ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import { formatAddress, parseCidr } from '../../../values/cidr.ts';
import { specialIpProblems } from '../../../values/ip-addresses.ts';
import { labelsOfNamespace, plainAddress } from '../policies/policies-in-view.ts';
import type { PolicyView } from '../policies/policy-evaluator.ts';
import type { ConnectionEnd } from '../policies/verdict.ts';

type Records = Pick<StoreView, 'get'>;

/** Something inside another zone that no selector matches, such as a host process. */
export const remoteEnd = ({ pods }: ZoneNetwork): ConnectionEnd => ({
  addresses: [],
  standsForRanges: pods.flatMap((range) => parseCidr(range) ?? []),
});

/** A pod that another zone has described. The labels of its namespace are taken from this zone's own mirror. */
export function remotePodEnd(
  view: Pick<PolicyView, 'get'>,
  network: ZoneNetwork,
  namespace: string,
  { labels, declared, isForeignPod }: PodDescription,
): ConnectionEnd {
  if (labels === undefined) return { ...remoteEnd(network), isForeignPod: isForeignPod === true };
  const namespaceLabels = labelsOfNamespace(view, namespace);
  const pod = { uid: 'remote', namespace, namespaceLabels, labels, ports: declared };
  return { ...remoteEnd(network), pod };
}

/** What `zone` is told about a client pod: nothing about a namespace that it does not have. */
export function identityOfPod(records: Records, zone: string, pod: Stored<'Pod'>): ClientIdentity {
  const { namespace } = pod.metadata;
  const { labels } = describePod(pod);
  return labels !== undefined && isSpreadTo(records, namespace, zone)
    ? { type: 'pod', namespace, labels }
    : { type: 'foreign-pod' };
}

/** The client of a connection from `zone`. An external client has only its address. */
export function remoteClientEnd(
  view: Pick<PolicyView, 'get'>,
  records: Records,
  zone: string,
  { identity, client }: { readonly identity?: ClientIdentity | undefined; readonly client: string },
): ConnectionEnd {
  const network = networkOf(records);
  const remote = remoteEnd(network);
  if (identity?.type === 'pod' && isSpreadTo(records, identity.namespace, zone)) {
    const description = { labels: identity.labels, declared: [] };
    return remotePodEnd(view, network, identity.namespace, description);
  }
  if (identity?.type === 'proxy') return { ...remote, isProxy: true };
  if (identity?.type === 'host') return remote;
  if (identity !== undefined) return { ...remote, isForeignPod: true };
  const address = plainAddress(client);
  if (address === undefined) return remote;
  const text = formatAddress(address);
  const isExternal =
    specialIpProblems(text).length === 0 &&
    !isWithin([...network.pods, ...allServiceRanges(records)], text);
  return isExternal ? { addresses: [address] } : remote;
}
