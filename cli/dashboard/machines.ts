// The machines of a zone, from their Nodes and the facts of their peers, and the zone's quorum.

import { amountOf, numberText, sizeText, sumOf } from './amounts.ts';
import { byHealth, plural, type Health, type HealthOf } from './health.ts';
import { conditionOf, type Node, type Peer } from './objects.ts';

/** A field is undefined if the user may not read it, or the machine does not report it. */
export interface Machine {
  readonly name: string;
  readonly health: Health;
  readonly word: string;
  /** The machine is unavailable or unreachable. */
  readonly isDown: boolean;
  readonly isCordoned: boolean;
  /** False for a witness, and for a machine that is still joining. */
  readonly hasNode: boolean;
  /** Undefined for a machine that does not vote in Raft. */
  readonly role: 'leader' | 'voter' | undefined;
  /** The usage, as fractions between 0 and 1. */
  readonly cpu: number | undefined;
  readonly memory: number | undefined;
  readonly pods: number;
  readonly podsLimit: number | undefined;
  readonly cores: number | undefined;
  readonly memoryBytes: number | undefined;
  /** The sum of its pods' resource requests. */
  readonly requested: NonNullable<Peer['status']>['allocated'];
  /** The price of an hour. */
  readonly price: number | undefined;
  readonly topologyZone: string | undefined;
  readonly address: string | undefined;
  readonly version: string | undefined;
}

const PRESSURES: readonly (readonly [string, string])[] = [
  ['DiskPressure', 'low on disk space'],
  ['MemoryPressure', 'low on memory'],
  ['PIDPressure', 'low on process IDs'],
];
const TOPOLOGY_ZONE = 'topology.kubernetes.io/zone';

export const byName = (a: { readonly name: string }, b: { readonly name: string }): number =>
  NAMES.compare(a.name, b.name);
const NAMES = new Intl.Collator('en', { numeric: true });

export const isMember = ({ status }: Peer): boolean =>
  status?.state !== 'left' && status?.state !== 'removed';

/** The Node's conditions are left out for a machine of another zone, of which only the peer is known. */
function stateOf(node: Node | undefined, peer: Peer | undefined): readonly [Health, string] {
  const { state = 'alive', unschedulable, capacity } = peer?.status ?? {};
  if (node !== undefined && conditionOf(node, 'Ready')?.status !== 'True') {
    return ['fault', 'unavailable'];
  }
  if (state !== 'alive' && state !== 'suspect' && node === undefined)
    return ['fault', 'unavailable'];
  if (state === 'suspect' || state === 'dead') return ['attention', 'unreachable'];
  if (peer?.spec?.witness === true) return ['well', 'witness'];
  if (node === undefined && capacity === undefined) return ['busy', 'joining'];
  const short = PRESSURES.find(([type]) => node && conditionOf(node, type)?.status === 'True');
  if (short !== undefined) return ['attention', short[1]];
  return [
    'well',
    (node ? node.spec?.unschedulable : unschedulable) === true ? 'cordoned' : 'ready',
  ];
}

/** `found` is the machine's health according to the findings. */
export function machineOf(
  name: string,
  { node, peer }: { readonly node?: Node | undefined; readonly peer?: Peer | undefined },
  pods: number,
  found: Health,
): Machine {
  const [own, word] = stateOf(node, peer);
  const facts = peer?.status ?? {};
  const { capacity, allocatable } = { ...facts, ...node?.status };
  const isDown = word === 'unavailable' || word === 'unreachable';
  // The last load of a machine that is down is stale.
  const load = isDown ? undefined : facts.load;
  return {
    name,
    health: byHealth(found, own) < 0 ? found : own,
    word,
    isDown,
    isCordoned: (node ? node.spec?.unschedulable : facts.unschedulable) === true,
    hasNode: node !== undefined,
    role: facts.role === 'leader' || facts.role === 'voter' ? facts.role : undefined,
    cpu: load?.cpu,
    memory: load?.memory,
    pods,
    podsLimit: amountOf(allocatable?.['pods']),
    cores: amountOf(capacity?.['cpu']),
    memoryBytes: amountOf(capacity?.['memory']),
    requested: facts.allocated,
    price: amountOf(node?.metadata?.annotations?.['skein.dev/price'] ?? facts.price),
    topologyZone: (node?.metadata?.labels ?? peer?.spec?.labels)?.[TOPOLOGY_ZONE],
    address: facts.nodeAddress,
    version: facts.version,
  };
}

/** The machines, the least healthy first. `podsOn` counts the pods on each machine. */
export function machinesOf(
  nodes: Iterable<Node>,
  peers: readonly Peer[],
  podsOn: ReadonlyMap<string, number>,
  healthOf: HealthOf,
): readonly Machine[] {
  const named = <T extends Node | Peer>(all: Iterable<T>): Map<string, T> =>
    new Map([...all].map((one) => [one.metadata?.name ?? '', one]));
  const byNode = named(nodes);
  const byPeer = named(peers.filter(isMember));
  return [...new Set([...byNode.keys(), ...byPeer.keys()])]
    .map((name) => {
      const objects = { node: byNode.get(name), peer: byPeer.get(name) };
      return machineOf(name, objects, podsOn.get(name) ?? 0, healthOf(`/Node/${name}`));
    })
    .sort((a, b) => byHealth(a.health, b.health) || byName(a, b));
}

/** The total size of the machines, such as `4 CPU, 16 GiB`. Empty if it is unknown. */
export function capacityText(machines: readonly Machine[]): string {
  const cores = sumOf(machines.map((one) => one.cores));
  const bytes = sumOf(machines.map((one) => one.memoryBytes));
  return cores === undefined ? '' : `${numberText(cores)} CPU, ${sizeText(bytes ?? 0)}`;
}

export interface Quorum {
  readonly health: Health;
  readonly text: string;
}

/** How many voters are up, and how many more may fail. Undefined if the user may not list peers. */
export function quorumOf(machines: readonly Machine[]): Quorum | undefined {
  const voters = machines.filter(({ role }) => role !== undefined);
  if (voters.length === 0) return undefined;
  const up = voters.filter(({ isDown }) => !isDown).length;
  const spare = up - (Math.floor(voters.length / 2) + 1);
  const count = `${up} of ${plural(voters.length, 'voter')}`;
  if (spare < 0) return { health: 'fault', text: `No quorum: ${count}` };
  const health = up < voters.length ? 'attention' : 'well';
  return { health, text: `Quorum: ${count}, ${spare === 0 ? 'none' : spare} may fail` };
}
