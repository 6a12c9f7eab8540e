// Makes work take virtual time, so that a simulated peer can stall itself: a turn costs what it parses and serialises.

import type { World } from './cluster.ts';
import { createSimulatedNetwork } from './simulated-network.ts';
import { createSimulation } from '../runtime/simulator/simulation.ts';

/** About what a frame or a message to an actor takes. */
const TURN_MS = 0.02;
/** Parsing an object of 2 KB and looking at it takes about 20 µs. */
const CHARACTER_MS = 0.000_01;

export interface CostlyWorld extends World {
  /** The longest turn of any peer since the last call. */
  readonly takeLongestTurnMs: () => number;
}

export function createCostlyWorld(seed: number): CostlyWorld {
  const { parse, stringify } = JSON;
  let characters = 0;
  let longestMs = 0;
  const counting: Pick<JSON, 'parse' | 'stringify'> = {
    parse: (text, reviver) => {
      characters += text.length;
      return parse(text, reviver) as unknown;
    },
    stringify: (...args: [unknown]) => {
      const text = stringify(...args);
      characters += (text as string | undefined)?.length ?? 0;
      return text;
    },
  };
  const simulation = createSimulation(seed, (act) => {
    characters = 0;
    Object.assign(JSON, counting);
    try {
      act();
    } finally {
      Object.assign(JSON, { parse, stringify });
    }
    const costMs = TURN_MS + characters * CHARACTER_MS;
    longestMs = Math.max(longestMs, costMs);
    return costMs;
  });
  const takeLongestTurnMs = (): number => {
    const taken = longestMs;
    longestMs = 0;
    return taken;
  };
  return { simulation, network: createSimulatedNetwork(simulation), takeLongestTurnMs };
}
