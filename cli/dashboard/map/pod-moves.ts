// Pairs each pod that leaves a failed or drained machine with its replacement, so that the map can show it moving.
//
// A pod never moves: its controller creates another one. The API seldom links the two, and it no longer lists the pods
// of an unreachable zone, so the page remembers what it has seen.

import { idOf } from '../objects.ts';
import { placeOf, type MapPod } from './cluster-map.ts';

export interface PodMove {
  readonly from: MapPod;
  readonly to: MapPod;
  readonly atMs: number;
}

interface Sighting {
  readonly pod: MapPod;
  /** When the pod appeared on a machine. Undefined if it was there when the map was opened. */
  readonly arrivedMs: number | undefined;
  /** When the pod was first missing from the list. */
  readonly goneMs: number | undefined;
  /** When the pod was first seen to leave a failed or drained machine. */
  readonly leftMs: number | undefined;
  /** The pod is the origin of a move. */
  readonly isReplaced: boolean;
  /** The pod is the destination of a move. */
  readonly isReplacement: boolean;
}

export interface MoveHistory {
  readonly sightings: ReadonlyMap<string, Sighting>;
  /** The recent moves, the newest last. */
  readonly moves: readonly PodMove[];
}

/** `down`: the pod's machine or zone has failed. `draining`: it is cordoned or evacuated. */
export type TroubleOf = (pod: MapPod) => 'down' | 'draining' | undefined;

/** How long a move, and a pod that is gone, stay on the map. */
const SHOWN_MS = 120_000;
/** A replacement can appear this long before the failure is polled, or before an evacuated pod stops. */
const EARLY_MS = 30_000;

function sightingsOf(
  before: MoveHistory | undefined,
  pods: readonly MapPod[],
  troubleOf: TroubleOf,
  nowMs: number,
): Map<string, Sighting> {
  const sightings = new Map<string, Sighting>();
  for (const pod of pods.filter(({ machine }) => machine !== '')) {
    const known = before?.sightings.get(pod.uid);
    const isLeaving =
      pod.state === 'lost' || (pod.state === 'stopping' && troubleOf(pod) !== undefined);
    sightings.set(pod.uid, {
      pod,
      arrivedMs: known === undefined ? before && nowMs : known.arrivedMs,
      goneMs: undefined,
      leftMs: isLeaving ? (known?.leftMs ?? nowMs) : undefined,
      isReplaced: isLeaving && known?.isReplaced === true,
      isReplacement: known?.isReplacement === true,
    });
  }
  for (const [uid, known] of before?.sightings ?? []) {
    if (sightings.has(uid)) continue;
    const trouble = troubleOf(known.pod);
    const goneMs = known.goneMs ?? nowMs;
    // A pod is remembered briefly in any case, because its zone is reported as unreachable only later.
    const keptMs = trouble === undefined ? EARLY_MS : SHOWN_MS;
    if (nowMs - goneMs > keptMs) continue;
    const pod: MapPod = { ...known.pod, state: trouble === 'down' ? 'lost' : 'stopping' };
    const leftMs = trouble && (known.leftMs ?? nowMs);
    sightings.set(uid, { ...known, pod, goneMs, leftMs });
  }
  return sightings;
}

/** Adds the present pods to the history, which is undefined when the map opens. */
export function trackMoves(
  before: MoveHistory | undefined,
  pods: readonly MapPod[],
  troubleOf: TroubleOf,
  nowMs: number,
): MoveHistory {
  const sightings = sightingsOf(before, pods, troubleOf, nowMs);
  const moves = (before?.moves ?? []).filter(({ atMs }) => nowMs - atMs <= SHOWN_MS);
  const all = [...sightings.values()];
  const arrivals = Map.groupBy(
    all.filter(
      ({ arrivedMs, goneMs, leftMs, isReplacement }) =>
        arrivedMs !== undefined && (goneMs ?? leftMs) === undefined && !isReplacement,
    ),
    ({ pod }) => idOf(pod.workload),
  );
  for (const from of all) {
    const { leftMs, isReplaced, pod } = from;
    if (leftMs === undefined || isReplaced || pod.workload.kind === 'DaemonSet') continue;
    const candidates = arrivals.get(idOf(pod.workload)) ?? [];
    const to = candidates.find(
      (one) =>
        sightings.get(one.pod.uid)?.isReplacement !== true &&
        one.arrivedMs! >= leftMs - EARLY_MS &&
        placeOf(one.pod) !== placeOf(pod),
    );
    if (to === undefined) continue;
    sightings.set(pod.uid, { ...from, isReplaced: true });
    sightings.set(to.pod.uid, { ...to, isReplacement: true });
    moves.push({ from: pod, to: to.pod, atMs: nowMs });
  }
  return { sightings, moves };
}

/** The pods that are no longer listed, but still drawn where they ran. */
export const departedPods = ({ sightings }: MoveHistory): readonly MapPod[] =>
  [...sightings.values()]
    .filter(({ goneMs, leftMs }) => goneMs !== undefined && leftMs !== undefined)
    .map(({ pod }) => pod);

/** One sentence for each workload and origin, the newest first, such as `web: 2 pods moved from a to b and c`. */
export function moveTexts(moves: readonly PodMove[]): readonly (readonly [PodMove, string])[] {
  const placeText = ({ zone, machine }: MapPod, other: MapPod): string =>
    zone === other.zone ? machine : `zone ${zone}`;
  const groups = Map.groupBy(
    moves.toReversed(),
    ({ from, to }) => `${idOf(from.workload)} ${placeText(from, to)}`,
  );
  return [...groups.values()].map((group) => {
    const newest = group[0]!;
    const targets = [...new Set(group.map(({ from, to }) => placeText(to, from)))].sort();
    const where = targets.length > 3 ? `${targets.length} places` : targets.join(' and ');
    const count = group.length === 1 ? '1 pod' : `${group.length} pods`;
    return [newest, `${count} moved from ${placeText(newest.from, newest.to)} to ${where}`];
  });
}
