// Decides about the connections that a peer forwards itself, since to the kernel those come from the machine.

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
import type { TrafficPolicy } from './traffic-policy.ts';
import { refusalOf } from './verdict.ts';
import type { Connection, Party, Refusal } from './verdict.ts';

interface PodPort {
  readonly podUid: string;
  readonly port: number;
  readonly protocol: string;
}

/** A place that is no pod, such as the API of a peer. */
interface AddressPort {
  readonly address: string;
  readonly port: number;
  readonly protocol: string;
}

export interface PolicyJudge {
  /** `from` is the client's address, at the machine of `node`: this one, if nothing is said. '' is in another zone. */
  readonly mayReach: (from: string, to: PodPort | AddressPort, node?: string) => boolean;
}

type View = Pick<
  ObjectView,
  'get' | 'getByUid' | 'list' | 'listLeadingTo' | 'kinds' | 'podsOnNode'
>;

/** `own` is the name of this peer's Node. Without `pods`, a witness has none. */
export const createPolicyJudge = (view: View, own: string, pods?: RunningPods): PolicyJudge => ({
  mayReach: (from, to, node = own) => {
    // A machine's own programs, and pods that are such, may always.
    if (isOfMachine(view, from, node)) return true;
    const pod =
      'podUid' in to
        ? (view.getByUid('Pod', to.podUid) ?? pods?.leaving.get(to.podUid))
        : undefined;
    const client =
      node === own && pods !== undefined ? podHere(pods, from) : podAt(view, node, from);
    const connection = {
      from: client === undefined ? partyAt(view, from) : partyOfPod(view, client),
      to: 'podUid' in to ? pod && partyOfPod(view, pod) : partyAt(view, to.address),
      port: to.port,
      protocol: to.protocol,
    };
    // The pod is gone, and whoever connects finds out.
    if (connection.to === undefined) return true;
    return refusalIn(view, connection as Connection) === undefined;
  },
});

/** A program that connects to a cluster address of its own machine has that address, too. */
function isOfMachine(view: View, from: string, node: string): boolean {
  const plain = plainAddress(from);
  // Older peers do not say who it is.
  if (plain === undefined) return true;
  if (node === '') return false;
  const address = formatAddress(plain);
  if (specialIpProblems(address).length > 0) return true;
  if (view.listLeadingTo('Service', { address }).length > 0) return true;
  const { addresses = [] } = view.get('Node', '', node)?.status ?? {};
  return addresses.some((own) => own.address === address);
}

/** Judges by all policies that cover one of the ends. */
export function refusalIn(view: View, connection: Connection): Refusal | undefined {
  const namespaces = [connection.from, connection.to].flatMap(({ pod }) => pod?.namespace ?? []);
  if (namespaces.length === 0) return undefined;
  const policies: readonly TrafficPolicy[] = [
    ...policiesOfCluster(view),
    ...[...new Set(namespaces)].flatMap((namespace) => policiesOfNamespace(view, namespace)),
  ];
  return policies.length === 0 ? undefined : refusalOf(policies, connection);
}

function podHere(pods: RunningPods, from: string): Stored<'Pod'> | undefined {
  const address = plainAddress(from);
  return address && pods.at(formatAddress(address));
}

/** On another machine, as far as the zone knows. */
function podAt(view: View, node: string, from: string): Stored<'Pod'> | undefined {
  const address = plainAddress(from);
  if (address === undefined) return undefined;
  const text = formatAddress(address);
  return view
    .podsOnNode(node)
    .find((pod) => pod.spec?.hostNetwork !== true && addressesOfPod(pod).includes(text));
}

/** Which machine it is, if any, is looked up only if a policy asks. */
export function partyAt(view: View, text: string): Party {
  const address = plainAddress(text);
  const isAt = ({ status }: Stored<'Node'>): boolean =>
    (status?.addresses ?? []).some((one) => one.address === text);
  return {
    addresses: address === undefined ? [] : [address],
    get machine() {
      return view.list('Node').find(isAt)?.metadata?.labels;
    },
  };
}
