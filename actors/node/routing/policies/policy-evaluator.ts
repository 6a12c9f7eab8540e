// Evaluates network policies for connections that the userspace proxy forwards, since the kernel sees those as coming
// from the machine.

import type { Stored } from '../../../kinds/kinds.ts';
import { formatAddress } from '../../../values/cidr.ts';
import { specialIpProblems } from '../../../values/ip-addresses.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  addressesOfPod,
  partyOfPod,
  plainAddress,
  policiesOfCluster,
  policiesOfNamespace,
} from './policies-in-view.ts';
import type { RunningPods } from './running-pods.ts';
import type { Direction, TrafficPolicy } from './traffic-policy.ts';
import { policiesSelecting, refusalAt, refusalOf } from './verdict.ts';
import type { Connection, ConnectionEnd, PolicyDenial } from './verdict.ts';

interface PodPort {
  readonly podUid: string;
  readonly port: number;
  readonly protocol: string;
}

/** A destination that is not a pod, such as a peer's API server. */
interface AddressPort {
  readonly address: string;
  readonly port: number;
  readonly protocol: string;
}

export interface PolicyEvaluator {
  /** `from` is the client's address on the machine of `node`, which defaults to this one. */
  readonly mayReach: (from: string, to: PodPort | AddressPort, node?: string) => boolean;
}

export type PolicyView = Pick<
  ObjectView,
  'get' | 'getByUid' | 'list' | 'listLeadingTo' | 'kinds' | 'podsOnNode'
>;

/** `own` is the name of this peer's Node. `pods` is absent on a witness, which runs no pods. */
export const createPolicyEvaluator = (
  view: PolicyView,
  own: string,
  pods?: RunningPods,
): PolicyEvaluator => ({
  mayReach: (from, to, node = own) => {
    // Host processes and `hostNetwork` pods are always allowed.
    if (isOfMachine(view, from, node)) return true;
    const pod =
      'podUid' in to
        ? (view.getByUid('Pod', to.podUid) ?? pods?.leaving.get(to.podUid))
        : undefined;
    const client =
      node === own && pods !== undefined ? podHere(pods, from) : podAt(view, node, from);
    const connection = {
      from: client === undefined ? partyAt(view, from) : partyOfPod(view, client),
      to:
        'podUid' in to
          ? pod
            ? partyOfPod(view, pod)
            : endpointOf(view, to.podUid)
          : partyAt(view, to.address),
      port: to.port,
      protocol: to.protocol,
    };
    // The pod is gone, so the connection will fail anyway.
    if (connection.to === undefined) return true;
    return refusalIn(view, connection as Connection) === undefined;
  },
});

/**
 * A light peer knows a pod of another node only if the policies of its own pods select it. Any other pod is just an
 * address here, and the pod's own node applies its ingress rules.
 */
function endpointOf(view: PolicyView, pod: string): ConnectionEnd | undefined {
  const addresses = view
    .listLeadingTo('EndpointSlice', { pod })
    .flatMap(({ endpoints }) => endpoints.filter(({ targetRef }) => targetRef?.uid === pod))
    .flatMap((endpoint) => plainAddress(endpoint.addresses[0] ?? '') ?? []);
  return addresses.length === 0 ? undefined : { addresses };
}

/** A host process that connects to a cluster IP has that IP as its source address, too. */
export function isOfMachine(view: PolicyView, from: string, node: string): boolean {
  const plain = plainAddress(from);
  // Older peers do not send the client's address.
  if (plain === undefined) return true;
  const address = formatAddress(plain);
  if (specialIpProblems(address).length > 0) return true;
  if (view.listLeadingTo('Service', { address }).length > 0) return true;
  const { addresses = [] } = view.get('Node', '', node)?.status ?? {};
  return addresses.some((own) => own.address === address);
}

/** The policies that may select one of these ends. */
function policiesFor(view: PolicyView, ends: readonly ConnectionEnd[]): readonly TrafficPolicy[] {
  const namespaces = [...new Set(ends.flatMap(({ pod }) => pod?.namespace ?? []))];
  if (namespaces.length === 0) return [];
  return [
    ...policiesOfCluster(view),
    ...namespaces.flatMap((namespace) => policiesOfNamespace(view, namespace)),
  ];
}

/** Evaluates the policies that select either end of the connection, or those of one direction. */
export function refusalIn(
  view: PolicyView,
  connection: Connection,
  only?: Direction,
): PolicyDenial | undefined {
  const policies = policiesFor(view, [connection.from, connection.to]);
  if (policies.length === 0) return undefined;
  return only === undefined
    ? refusalOf(policies, connection)
    : refusalAt(policies, connection, only);
}

export const hasEgressRules = (view: PolicyView, from: ConnectionEnd): boolean =>
  from.pod !== undefined &&
  policiesSelecting(policiesFor(view, [from]), from.pod, 'out').length > 0;

export function podHere(pods: RunningPods, from: string): Stored<'Pod'> | undefined {
  const address = plainAddress(from);
  return address && pods.at(formatAddress(address));
}

/** The pod with this address on another machine, according to the store. */
function podAt(view: PolicyView, node: string, from: string): Stored<'Pod'> | undefined {
  const address = plainAddress(from);
  if (address === undefined) return undefined;
  const text = formatAddress(address);
  return view
    .podsOnNode(node)
    .find((pod) => pod.spec?.hostNetwork !== true && addressesOfPod(pod).includes(text));
}

/** The Node for the address, if any, is looked up only when a policy needs it. */
export function partyAt(view: PolicyView, text: string): ConnectionEnd {
  const address = plainAddress(text);
  const isAt = ({ status }: Stored<'Node'>): boolean =>
    (status?.addresses ?? []).some((one) => one.address === text);
  return {
    addresses: address === undefined ? [] : [address],
    get machine() {
      return view.list('Node').find(isAt)?.metadata.labels;
    },
  };
}
