// Publishes a peer's reachability of other zones as one of its facts, but only on significant changes.

import type { PublishedReachability, ZoneStatusReport } from './federation.ts';

interface ReachableZone {
  readonly name: string;
  readonly roundTripMs: number | undefined;
  readonly report: ZoneStatusReport | undefined;
  readonly observedAddress?: string | undefined;
}

/** A round trip is published again when it has changed by this factor. */
const NOTABLE = 2;

/** Returns a function that takes the current reachability, and calls `publish` with the fact when it has changed. */
export function createReachabilityPublisher(
  publish: (published: Readonly<Record<string, PublishedReachability>> | undefined) => void,
): (reachable: readonly ReachableZone[]) => void {
  let last: Readonly<Record<string, PublishedReachability>> = {};
  return (reachable) => {
    const next = Object.fromEntries(
      reachable.map(({ name, roundTripMs, report, observedAddress }) => {
        const before = last[name]?.roundTripMs;
        const isNotable =
          before === undefined || roundTripMs === undefined || hasChanged(before, roundTripMs);
        const shown = isNotable ? roundTripMs : before;
        return [
          name,
          {
            ...(shown !== undefined && { roundTripMs: Math.ceil(shown) }),
            ...(report && { news: report }),
            ...(observedAddress !== undefined && { observedAddress }),
          },
        ];
      }),
    );
    if (JSON.stringify(next) === JSON.stringify(last)) return;
    last = next;
    publish(reachable.length === 0 ? undefined : next);
  };
}

const hasChanged = (before: number, now: number): boolean => {
  const least = Math.min(before, now) + 1;
  const most = Math.max(before, now) + 1;
  return most / least > NOTABLE;
};
