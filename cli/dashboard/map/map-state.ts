// Advances the map from one state of the cluster to the next, remembering what a lost zone can no longer tell.

import type { Machine } from '../machines.ts';
import type { Workload } from '../workloads.ts';
import type { MapPod, MapSources, MapZone } from './cluster-map.ts';
import { isZoneDown, machinesByZone, mapPods, mapZones, placeOf } from './cluster-map.ts';
import { departedPods, trackMoves, type MoveHistory, type TroubleOf } from './pod-moves.ts';

export interface MapState {
  readonly zones: readonly MapZone[];
  /** The pods that the API lists now. */
  readonly pods: readonly MapPod[];
  readonly history: MoveHistory;
  /** The last known machines of each zone. */
  readonly machines: ReadonlyMap<string, readonly Machine[]>;
}

function troublesIn({ zones }: MapSources, machines: MapState['machines']): TroubleOf {
  const byPlace = new Map(
    [...machines].flatMap(([zone, all]) =>
      all.map((one) => [placeOf({ zone, machine: one.name }), one] as const),
    ),
  );
  return (pod) => {
    const zone = zones.find(({ name }) => name === pod.zone);
    const machine = byPlace.get(placeOf(pod));
    if (isZoneDown(zone) || machine?.isDown === true) return 'down';
    return zone?.word === 'evacuated' || machine?.isCordoned === true ? 'draining' : undefined;
  };
}

/** `before` is undefined when the map opens. */
export function nextMapState(
  before: MapState | undefined,
  sources: MapSources,
  workloads: readonly Workload[],
  nowMs: number,
): MapState {
  // A zone's peers go missing a few seconds before the zone is reported as unreachable.
  const remembered = [...(before?.machines ?? [])].filter(([zone]) =>
    sources.zones.some(({ name }) => name === zone),
  );
  const current = machinesByZone(sources);
  const machines = new Map([...remembered, ...current]);
  const pods = mapPods(workloads, sources, current);
  const history = trackMoves(before?.history, pods, troublesIn(sources, current), nowMs);
  const shown = [...machines].filter(
    ([zone]) => current.has(zone) || isZoneDown(sources.zones.find(({ name }) => name === zone)),
  );
  const zones = mapZones(sources, new Map(shown), [...pods, ...departedPods(history)]);
  return { zones, pods, history, machines };
}
