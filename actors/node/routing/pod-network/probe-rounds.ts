// Spreads the probes of all paths over a round, at a bounded rate. Pure.

/** How often each path is probed, unless the zone is too large for that. */
const ROUND_MS = 30_000;
const MIN_STEP_MS = 1_000;
/** The most paths in one step. With more than 600 machines a round takes longer: 250 s with 5,000. */
const STEP_LIMIT = 20;

export interface ProbeRounds {
  /** The nodes to probe now, and the time until the next step. `nodes` is called when a round begins. */
  readonly step: (nodes: () => readonly string[]) => {
    readonly nodes: readonly string[];
    readonly nextInMs: number;
  };
}

/** `own` is the name of this node. Each machine starts with its successor, so that not all probe the same one. */
export function createProbeRounds(own: string): ProbeRounds {
  let round: readonly string[] = [];
  let position = 0;
  return {
    step: (nodes) => {
      if (position >= round.length) {
        round = successorsOf(own, nodes());
        position = 0;
      }
      const size = Math.max(1, round.length);
      const count = Math.min(STEP_LIMIT, Math.ceil((size * MIN_STEP_MS) / ROUND_MS));
      position += count;
      return {
        nodes: round.slice(position - count, position),
        nextInMs: Math.max(MIN_STEP_MS, ROUND_MS / Math.ceil(size / count)),
      };
    },
  };
}

/** The other names in ring order, starting after `own`. */
export function successorsOf(own: string, names: readonly string[]): readonly string[] {
  const sorted = names.toSorted();
  return [...sorted.filter((name) => name > own), ...sorted.filter((name) => name < own)];
}
