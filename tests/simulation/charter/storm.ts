// The environment of the charter simulation: virtual time, and links that fail or lose, delay and duplicate messages.

import { createEventQueue } from '../../runtime/simulator/simulated-events.ts';
import type { SeededRandom } from '../../../runtime/index.ts';

export interface Storm {
  readonly nowMs: () => number;
  readonly after: (delayMs: number, happens: () => void) => void;
  /** Sends a message, which may arrive twice, late or never. A zone can always reach itself. */
  readonly send: (from: string, to: string, arrives: () => void) => void;
  /** Runs until that moment, or until `isOver`. */
  readonly run: (untilMs: number, isOver: () => boolean) => void;
}

/** The longest that a late message takes. */
const LATE_MS = 12_000;

export function createStorm(names: readonly string[], random: SeededRandom): Storm {
  const queue = createEventQueue();
  const chance = random.float;
  const cut = new Set<string>();
  let nowMs = 0;
  const link = (one: string, other: string): string =>
    one < other ? `${one} ${other}` : `${other} ${one}`;
  const after = (delayMs: number, happens: () => void): void =>
    void queue.add(nowMs + delayMs, happens);

  const send: Storm['send'] = (from, to, arrives) => {
    if (from === to) return after(1, arrives);
    for (let copies = chance() < 0.05 ? 2 : 1; copies > 0; copies--) {
      if (chance() < 0.1) continue;
      const delayMs = 20 + chance() * (chance() < 0.1 ? LATE_MS : 300);
      after(delayMs, () => {
        if (!cut.has(link(from, to))) arrives();
      });
    }
  };
  /** For a while, isolates one zone, breaks single links, or breaks nothing. */
  const weather = (): void => {
    cut.clear();
    const kind = chance();
    const lone = names[random.integer(names.length)];
    for (const [at, one] of names.entries()) {
      for (const other of names.slice(at + 1)) {
        const isOfLone = one === lone || other === lone;
        const isCut = kind < 0.35 ? isOfLone && chance() < 0.9 : kind < 0.6 && chance() < 0.4;
        if (isCut) cut.add(link(one, other));
      }
    }
    after(5_000 + chance() * 90_000, weather);
  };
  after(20_000, weather);

  return {
    nowMs: () => nowMs,
    after,
    send,
    run: (untilMs, isOver) => {
      for (;;) {
        const nextMs = queue.nextMs();
        if (nextMs === undefined || nextMs > untilMs || isOver()) return;
        nowMs = nextMs;
        queue.takeDue(nextMs, queue.lastOrder())?.();
      }
    },
  };
}
