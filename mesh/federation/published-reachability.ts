// What a peer tells the others of its own zone about other zones, as one of its facts: only when it matters.

import type { ToldTie, ZoneNews } from './federation.ts';

interface Heard {
  readonly name: string;
  readonly roundTripMs: number | undefined;
  readonly news: ZoneNews | undefined;
  readonly observedAddress?: string | undefined;
}

/** A round trip is told again when it has become so many times longer or shorter. */
const NOTABLE = 2;

/** Returns a function that takes what is heard now, and calls `tell` with the fact when that has changed. */
export function toldTies(
  tell: (told: Readonly<Record<string, ToldTie>> | undefined) => void,
): (heard: readonly Heard[]) => void {
  let last: Readonly<Record<string, ToldTie>> = {};
  return (heard) => {
    const next = Object.fromEntries(
      heard.map(({ name, roundTripMs, news, observedAddress }) => {
        const before = last[name]?.roundTripMs;
        const isNotable =
          before === undefined || roundTripMs === undefined || hasChanged(before, roundTripMs);
        const shown = isNotable ? roundTripMs : before;
        return [
          name,
          {
            ...(shown !== undefined && { roundTripMs: Math.ceil(shown) }),
            ...(news && { news }),
            ...(observedAddress !== undefined && { observedAddress }),
          },
        ];
      }),
    );
    if (JSON.stringify(next) === JSON.stringify(last)) return;
    last = next;
    tell(heard.length === 0 ? undefined : next);
  };
}

const hasChanged = (before: number, now: number): boolean => {
  const [least, most] = [Math.min(before, now) + 1, Math.max(before, now) + 1];
  return most / least > NOTABLE;
};
