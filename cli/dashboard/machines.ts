// The machines of the cluster, from their Nodes and the facts of their peers.

import type { Health } from './health.ts';
import { byHealth } from './health.ts';
import type { Node, Peer } from './objects.ts';
import { conditionOf } from './objects.ts';

export interface Machine {
  readonly name: string;
  readonly health: Health;
  readonly word: string;
  readonly why?: string;
  /** When this state began, in RFC 3339. */
  readonly since?: string;
  /** Fractions between 0 and 1. */
  readonly cpu?: number;
  readonly memory?: number;
  readonly pods: number;
  readonly podsLimit?: number;
}

const PRESSURES: readonly (readonly [string, string])[] = [
  ['DiskPressure', 'low on disk space'],
  ['MemoryPressure', 'low on memory'],
  ['PIDPressure', 'low on process IDs'],
];

type State = Pick<Machine, 'health' | 'word' | 'why' | 'since'>;

function stateOf(node: Node | undefined, peer: Peer | undefined): State {
  const state = peer?.status?.state;
  if (node === undefined) {
    if (state !== undefined && state !== 'alive') return { health: 'fault', word: 'unavailable' };
    const isWitness = peer?.spec?.witness === true;
    return isWitness ? { health: 'well', word: 'witness' } : { health: 'busy', word: 'joining' };
  }
  const ready = conditionOf(node, 'Ready');
  const since = ready?.lastTransitionTime;
  if (ready?.status !== 'True') {
    const why = ready?.message;
    return {
      health: 'fault',
      word: 'unavailable',
      ...(why !== undefined && { why }),
      ...(since !== undefined && { since }),
    };
  }
  if (state === 'suspect' || state === 'dead') return { health: 'attention', word: 'unreachable' };
  const short = PRESSURES.find(([type]) => conditionOf(node, type)?.status === 'True');
  if (short !== undefined) return { health: 'attention', word: short[1] };
  return node.spec?.unschedulable === true
    ? { health: 'well', word: 'cordoned' }
    : { health: 'well', word: 'ready' };
}

/** The machines, the least healthy first. `podsOn` counts the pods on each machine. */
export function machinesOf(
  nodes: Iterable<Node>,
  peers: Iterable<Peer>,
  podsOn: ReadonlyMap<string, number>,
): readonly Machine[] {
  const named = <T extends Node | Peer>(all: Iterable<T>): Map<string, T> =>
    new Map([...all].map((one) => [one.metadata?.name ?? '', one]));
  const [byNode, byPeer] = [named(nodes), named(peers)];
  const isGone = (peer: Peer | undefined): boolean =>
    peer?.status?.state === 'left' || peer?.status?.state === 'removed';
  return [...new Set([...byNode.keys(), ...byPeer.keys()])]
    .filter((name) => byNode.has(name) || !isGone(byPeer.get(name)))
    .map((name): Machine => {
      const [node, peer] = [byNode.get(name), byPeer.get(name)];
      const { cpu, memory } = peer?.status?.load ?? {};
      const limit = Number(node?.status?.allocatable?.['pods']);
      const state = stateOf(node, peer);
      // The last values of an unreachable machine are stale.
      const isThere = state.word !== 'unavailable';
      return {
        name,
        ...state,
        ...(isThere && cpu !== undefined && { cpu }),
        ...(isThere && memory !== undefined && { memory }),
        pods: podsOn.get(name) ?? 0,
        ...(limit > 0 && { podsLimit: limit }),
      };
    })
    .sort((a, b) => byHealth(a.health, b.health) || (a.name < b.name ? -1 : 1));
}
