// Endpoint health: tracks which nodes behind Services are reachable and which pods are not ready, to detect changes.

import type { Mesh, MemberEvent } from '../../../mesh/index.ts';
import { memberOfNode, peerOfNode } from '../../objects/node-member.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { RoutingTarget } from '../../objects/store/selection-index.ts';
import type { PodPaths } from './pod-network/pod-paths.ts';
import type { EndpointHealth } from './route-table.ts';

/** What this peer knows about one node. */
export interface NodeHealth {
  /** The peer that speaks for the node. */
  readonly peer: string | undefined;
  readonly isReachable: boolean;
  /** Not reachable, but not declared dead either: a busy peer may only have missed a probe. */
  readonly isSuspected: boolean;
  /**
   * The node's peer does not know yet which of its pods run. The store may still show pods as ready that a reboot has
   * ended.
   */
  readonly isStarting: boolean;
  /** The uids of the node's pods that its peer reports as not ready. */
  readonly unready: readonly string[];
}

export function nodeHealthOf(
  {
    view,
    mesh,
  }: { readonly view: ObjectView; readonly mesh: Pick<Mesh, 'member' | 'memberNamed'> },
  node: string,
): NodeHealth {
  const member = memberOfNode(view, mesh, node);
  return {
    peer: member?.peer ?? peerOfNode(view.get('Node', '', node)),
    // An unknown node may only be new to this peer.
    isReachable: member === undefined || member.status === 'alive',
    isSuspected: member?.status === 'suspect' && member.facts.isStarting !== true,
    isStarting: member?.facts.isStarting === true,
    unready: member?.facts.unready ?? [],
  };
}

export const topologyZoneOf = (view: ObjectView, node: string): string | undefined =>
  view.get('Node', '', node)?.metadata.labels?.['topology.kubernetes.io/zone'];

/** The peer id and the node name for `renew`, if this event may change where connections are routed. */
export function namesAffectedBy(event: MemberEvent): readonly string[] {
  const isRelevant =
    event.type === 'status' ||
    event.keys.some((key) => ['name', 'unready', 'isStarting'].includes(key));
  return isRelevant ? [event.member.peer, event.member.facts.name ?? ''] : [];
}

export interface EndpointHealthTracker extends EndpointHealth {
  /** Checks the nodes with these names or peer ids again, and returns the nodes and pods whose state has changed. */
  readonly renew: (names: readonly string[]) => readonly RoutingTarget[];
  /** For a peer that stops: from now on, pods that this machine reaches only through its peer are cut off. */
  readonly depart: (podPaths: PodPaths | undefined) => void;
}

/** `node` is the name of this peer's Node, and `zone` is the topology zone in its labels. */
export function createEndpointHealthTracker(
  { node, ...more }: Pick<EndpointHealth, 'node' | 'isDirect'>,
  nodeHealthOf: (node: string) => NodeHealth,
  zone: () => string | undefined,
): EndpointHealthTracker {
  const known = new Map<string, NodeHealth>();
  const nodesOfPeer = new Map<string | undefined, Set<string>>();
  const read = (at: string): NodeHealth => {
    const health = nodeHealthOf(at);
    nodesOfPeer.get(known.get(at)?.peer)?.delete(at);
    nodesOfPeer.set(health.peer, (nodesOfPeer.get(health.peer) ?? new Set<string>()).add(at));
    known.set(at, health);
    return health;
  };
  const healthAt = (at: string): NodeHealth => known.get(at) ?? read(at);
  const nodesNamed = (name: string): readonly string[] => [name, ...(nodesOfPeer.get(name) ?? [])];
  // This machine's rules stay in place while its own peer starts, so its own pods stay endpoints too.
  const isRoutable = (at: string, { isReachable, isStarting }: NodeHealth): boolean =>
    isReachable && (at === node || !isStarting);
  let isCutOff: NonNullable<EndpointHealth['isCutOff']> = () => false;
  return {
    ...more,
    node,
    get zone() {
      return zone();
    },
    isReachable: (at) => isRoutable(at, healthAt(at)),
    isSuspected: (at) => healthAt(at).isSuspected,
    isDoubted: (at, podUid) => healthAt(at).unready.includes(podUid),
    isCutOff: (at, address) => isCutOff(at, address),
    depart: (podPaths) => {
      const lasting = podPaths?.lasting();
      isCutOff = (at, address) =>
        at !== node && !(lasting?.has(at) === true && podPaths?.isDirect(at, address) === true);
    },
    renew: (names) =>
      names.flatMap(nodesNamed).flatMap((at): readonly RoutingTarget[] => {
        const old = known.get(at);
        if (old === undefined) return [];
        const next = read(at);
        if (isRoutable(at, next) !== isRoutable(at, old) || next.isSuspected !== old.isSuspected)
          return [{ node: at }];
        const isChanged = (pod: string): boolean =>
          next.unready.includes(pod) !== old.unready.includes(pod);
        return [...new Set([...old.unready, ...next.unready])]
          .filter(isChanged)
          .map((pod) => ({ pod }));
      }),
  };
}
