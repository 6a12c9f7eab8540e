// The model of the cluster map: zones, their machines, and the pods on each machine.

import type { Subject } from '../../../actors/objects/health/finding.ts';
import type { Health } from '../health.ts';
import { byName, isMember, machineOf, quorumOf, type Machine, type Quorum } from '../machines.ts';
import type { Peer } from '../objects.ts';
import { hasEnded } from '../pod-state.ts';
import type { SeenPod, Workload } from '../workloads.ts';
import { zoneOf, type ShownZone } from '../zones.ts';

export interface MapPod {
  readonly uid: string;
  readonly name: string;
  readonly workload: Subject;
  readonly zone: string;
  /** Empty for a pod that is not scheduled. */
  readonly machine: string;
  /** `lost`: its machine or zone is down. `stopping`: it is being deleted. */
  readonly state: 'ready' | 'starting' | 'failing' | 'stopping' | 'lost';
}

export interface MapMachine extends Machine {
  readonly zone: string;
  readonly shownPods: readonly MapPod[];
  /** The number of its pods that are in namespaces which the page does not list. */
  readonly otherPods: number;
}

export interface MapZone {
  readonly name: string;
  /** Undefined in a cluster that is not federated, and if the user may not list zones. */
  readonly status: ShownZone | undefined;
  readonly isHere: boolean;
  readonly isDown: boolean;
  /** False if the machines are known only from the pods that run on them. */
  readonly hasDetails: boolean;
  readonly quorum: Quorum | undefined;
  readonly machines: readonly MapMachine[];
  /** The pods that are not scheduled. */
  readonly waiting: readonly MapPod[];
}

export interface MapSources {
  /** The zone that serves the page; undefined if the user may not know its name. */
  readonly here: string | undefined;
  readonly zones: readonly ShownZone[];
  /** The machines of this zone. */
  readonly machines: readonly Machine[];
  /** The peers of the zones that let the user list them. */
  readonly peers: readonly Peer[];
}

export const placeOf = ({ zone, machine }: Pick<MapPod, 'zone' | 'machine'>): string =>
  `${zone}/${machine}`;

/** A zone without a quorum is not down: its pods keep running, and it still lists them. */
export const isZoneDown = (zone: ShownZone | undefined): boolean => zone?.word === 'unreachable';

function stateOf({ state: { health, word } }: SeenPod, isDown: boolean): MapPod['state'] {
  if (isDown || word === 'superseded') return 'lost';
  if (word === 'terminating') return 'stopping';
  if (health === 'well') return 'ready';
  return health === 'busy' ? 'starting' : 'failing';
}

/** The machines of each zone, by the zone's name. */
export function machinesByZone({
  here = '',
  machines,
  peers,
}: MapSources): ReadonlyMap<string, readonly Machine[]> {
  const remote = peers.filter((peer) => isMember(peer) && (zoneOf(peer) ?? here) !== here);
  const zones = [...Map.groupBy(remote, (peer) => zoneOf(peer) ?? '')].map(([zone, members]) => {
    const own = members.map((peer) =>
      machineOf(peer.metadata?.name ?? '', { peer }, peer.status?.allocated?.pods ?? 0, 'well'),
    );
    return [zone, own] as const;
  });
  return new Map(machines.length === 0 ? zones : [...zones, [here, machines]]);
}

/** The pods that have not ended. */
export function mapPods(
  workloads: readonly Workload[],
  { here = '', zones }: MapSources,
  machines: ReadonlyMap<string, readonly Machine[]>,
): readonly MapPod[] {
  const downZones = new Set(zones.filter(isZoneDown).map(({ name }) => name));
  const downMachines = new Set(
    [...machines].flatMap(([zone, all]) =>
      all.filter(({ isDown }) => isDown).map(({ name }) => placeOf({ zone, machine: name })),
    ),
  );
  return workloads.flatMap(({ kind, namespace, name, pods }) => {
    const workload = { kind, namespace, name };
    return pods
      .filter(({ pod }) => !hasEnded(pod))
      .map((seen) => {
        const place = { zone: zoneOf(seen.pod) ?? here, machine: seen.pod.spec?.nodeName ?? '' };
        const isDown = downZones.has(place.zone) || downMachines.has(placeOf(place));
        const uid = seen.pod.metadata?.uid ?? seen.name;
        return { uid, name: seen.name, workload, ...place, state: stateOf(seen, isDown) };
      });
  });
}

/** A machine of which nothing current is known. */
const withoutState = (machine: Machine, health: Health, word: string): Machine => ({
  ...machine,
  health,
  word,
  role: undefined,
  cpu: undefined,
  memory: undefined,
});

/** Pods keep their position while their state changes. */
const inOrder = (a: MapPod, b: MapPod): number => byName(a.workload, b.workload) || byName(a, b);

function zoneFrom(
  name: string,
  sources: MapSources,
  known: readonly Machine[],
  pods: readonly MapPod[],
): MapZone {
  const status = sources.zones.find((zone) => zone.name === name);
  const isDown = isZoneDown(status);
  const podsOn = Map.groupBy(pods, ({ machine }) => machine);
  const names = new Set(known.map((machine) => machine.name));
  const inferred = [...podsOn.keys()]
    .filter((machine) => machine !== '' && !names.has(machine))
    .map((machine) => withoutState(machineOf(machine, {}, 0, 'well'), 'unknown', ''));
  const machines = [...known, ...inferred].sort(byName).map((machine): MapMachine => {
    const shownPods = (podsOn.get(machine.name) ?? []).toSorted(inOrder);
    const current = isDown ? { ...withoutState(machine, 'fault', 'unreachable'), isDown } : machine;
    const otherPods = current.isDown ? 0 : Math.max(0, machine.pods - shownPods.length);
    return { ...current, zone: name, shownPods, otherPods };
  });
  const isHere = name === (sources.here ?? '');
  return {
    name,
    status,
    isHere,
    isDown,
    hasDetails: known.length > 0,
    quorum: quorumOf(machines),
    machines,
    waiting: podsOn.get('') ?? [],
  };
}

/** The zones by name. `machines` may include those that a lost zone had when it last responded. */
export function mapZones(
  sources: MapSources,
  machines: ReadonlyMap<string, readonly Machine[]>,
  pods: readonly MapPod[],
): readonly MapZone[] {
  const podsIn = Map.groupBy(pods, ({ zone }) => zone);
  const names = [...sources.zones.map(({ name }) => name), ...machines.keys(), ...podsIn.keys()];
  return [...new Set(names)]
    .map((name) => zoneFrom(name, sources, machines.get(name) ?? [], podsIn.get(name) ?? []))
    .sort(byName);
}

/** `labels` names each pod, `dots` draws each as a square, and `cells` draws only machines. */
export type Density = 'labels' | 'dots' | 'cells';

const LABELLED_PODS_LIMIT = 150;
const LABELLED_MACHINES_LIMIT = 18;
const DOTTED_PODS_LIMIT = 3_000;
const DOTTED_MACHINES_LIMIT = 60;

export function densityOf(machines: number, pods: number): Density {
  if (machines <= LABELLED_MACHINES_LIMIT && pods <= LABELLED_PODS_LIMIT) return 'labels';
  return machines <= DOTTED_MACHINES_LIMIT && pods <= DOTTED_PODS_LIMIT ? 'dots' : 'cells';
}
