// Which other zones are heard, from all that this peer has been told. Pure.
//
//   over a tie     "I am here", each second                           heard at that moment
//   over a tie     "I heard aws directly, 300 ms ago"                 heard at that moment less 300 ms
//   in the mesh    a voter of this zone: "office is heard"            heard while it says so and lives
//
// Only what was heard directly is passed on, so that no rumour feeds itself, and ages instead of times, because no two
// clocks agree.

/** A zone that was not heard for so long is silent: three words missed. */
export const SILENT_AFTER_MS = 3_500;

export interface Hearing {
  /** When a peer of the zone spoke to this one, on the local monotonic clock. */
  readonly directly: ReadonlyMap<string, number>;
  /** The same as third zones have told. */
  readonly indirectly: ReadonlyMap<string, number>;
}

export const NOTHING_HEARD: Hearing = { directly: new Map(), indirectly: new Map() };

/** A word of a zone, with the ages of what it heard itself. */
export function heardFrom(
  hearing: Hearing,
  zone: string,
  ages: Readonly<Record<string, number>>,
  nowMs: number,
): Hearing {
  const indirectly = new Map(hearing.indirectly);
  for (const [other, ageMs] of Object.entries(ages)) {
    indirectly.set(other, Math.max(indirectly.get(other) ?? -Infinity, nowMs - ageMs));
  }
  return { directly: new Map(hearing.directly).set(zone, nowMs), indirectly };
}

/** What this peer tells others: for how many milliseconds each zone has been quiet here. */
export function agesOf({ directly }: Hearing, nowMs: number): Record<string, number> {
  const fresh = [...directly].filter(([, atMs]) => nowMs - atMs < SILENT_AFTER_MS);
  return Object.fromEntries(fresh.map(([zone, atMs]) => [zone, Math.round(nowMs - atMs)]));
}

export const isHeardIn = (
  { directly, indirectly }: Hearing,
  zone: string,
  nowMs: number,
): boolean =>
  [directly, indirectly].some((map) => nowMs - (map.get(zone) ?? -Infinity) < SILENT_AFTER_MS);
