// Decides which other zones are reachable, from the heartbeats and reports that this peer has received. Pure.
//
//   federation link   a heartbeat, each second                          reachable at that moment
//   federation link   "I heard from aws directly, 300 ms ago"           reachable 300 ms before that moment
//   in the mesh       a voter of this zone: "office is reachable"       reachable while the voter says so and is alive
//
// Only direct observations are passed on, so that a rumour cannot sustain itself. They are sent as ages instead of
// times, because no two clocks agree.

/** A zone is unreachable after this long: three missed heartbeats. */
export const UNREACHABLE_AFTER_MS = 3_500;

export interface ZoneReachability {
  /** When this peer last received a heartbeat from each zone, on the local monotonic clock. */
  readonly directly: ReadonlyMap<string, number>;
  /** When each zone was last heard from, as reported by third zones. */
  readonly indirectly: ReadonlyMap<string, number>;
}

export const NO_HEARTBEATS: ZoneReachability = { directly: new Map(), indirectly: new Map() };

/** Records a zone's heartbeat, including its report of how long ago it last heard from other zones. */
export function recordHeartbeat(
  reachability: ZoneReachability,
  zone: string,
  ages: Readonly<Record<string, number>>,
  nowMs: number,
): ZoneReachability {
  const indirectly = new Map(reachability.indirectly);
  for (const [other, ageMs] of Object.entries(ages)) {
    indirectly.set(other, Math.max(indirectly.get(other) ?? -Infinity, nowMs - ageMs));
  }
  return { directly: new Map(reachability.directly).set(zone, nowMs), indirectly };
}

/** For this peer's heartbeats: the milliseconds since it last heard directly from each zone. */
export function agesOf({ directly }: ZoneReachability, nowMs: number): Record<string, number> {
  const fresh = [...directly].filter(([, atMs]) => nowMs - atMs < UNREACHABLE_AFTER_MS);
  return Object.fromEntries(fresh.map(([zone, atMs]) => [zone, Math.round(nowMs - atMs)]));
}

export const isReachableIn = (
  { directly, indirectly }: ZoneReachability,
  zone: string,
  nowMs: number,
): boolean =>
  [directly, indirectly].some((map) => nowMs - (map.get(zone) ?? -Infinity) < UNREACHABLE_AFTER_MS);
