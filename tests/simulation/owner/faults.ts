// The faults of a sequence. Each is written `NAME TARGET… SECONDS`, and ends by itself while later steps run.

import type { EndOutage, Outages } from './outages.ts';
import type { ScriptWorld } from './script-world.ts';
import type { Machine } from './world.ts';

export type Fault<M> = (target: readonly M[], other: readonly M[]) => readonly EndOutage[];

export function simulatedFaults(
  outages: Outages,
  all: readonly Machine[],
): Readonly<Record<string, Fault<Machine>>> {
  const cutOneWay: Fault<Machine> = (target, other) =>
    target.flatMap((from) =>
      other.filter((to) => !target.includes(to)).map((to) => outages.cut(from, to)),
    );
  const cutBothWays: Fault<Machine> = (target, other) => {
    const outside = other.filter((machine) => !target.includes(machine));
    return [...cutOneWay(target, outside), ...cutOneWay(outside, target)];
  };
  return {
    off: (target) => target.map(outages.powerOff),
    crash: (target) => target.map(outages.crash),
    'stop-peer': (target) => target.map(outages.stop),
    freeze: (target) => target.map(outages.freeze),
    isolate: (target) => cutBothWays(target, all),
    cut: cutBothWays,
    'one-way': cutOneWay,
  };
}

export interface Faults {
  readonly has: (name: string) => boolean;
  /** A target is the name of a zone or of a machine. */
  readonly begin: (name: string, args: readonly string[]) => void;
  /** Undefined if no fault is active. */
  readonly secondsUntilNextEnd: () => number | undefined;
  readonly endAll: () => void;
}

export function createFaults<M extends Pick<Machine, 'name' | 'zone'>>(
  world: ScriptWorld,
  machines: readonly M[],
  known: Readonly<Record<string, Fault<M>>>,
): Faults {
  const { clock } = world;
  /** The function that ends each active fault, with the time at which it is due. */
  const active = new Map<() => void, number>();
  const machinesOf = (target: string | undefined): readonly M[] =>
    machines.filter(({ zone, name }) => zone === target || name === target);

  return {
    has: (name) => Object.hasOwn(known, name),
    begin: (name, args) => {
      const [target, other] = args.slice(0, -1);
      const durationMs = Number(args.at(-1)) * 1_000;
      const ends = known[name]?.(machinesOf(target), machinesOf(other)) ?? [];
      const end = (): void => {
        world.note(`end of: ${name} ${args.join(' ')}`);
        timer.cancel();
        active.delete(end);
        for (const endOutage of ends) endOutage();
      };
      const timer = clock.setTimer(durationMs, end);
      active.set(end, clock.monotonicMs() + durationMs);
    },
    secondsUntilNextEnd: () =>
      active.size === 0 ? undefined : (Math.min(...active.values()) - clock.monotonicMs()) / 1_000,
    endAll: () => {
      for (const end of active.keys()) end();
    },
  };
}

/** `wait 5` waits five seconds. `wait end-2` and `wait end+20` count from the next end of a fault, if one is active. */
export function secondsToWait(faults: Faults, text: string): number {
  if (!text.startsWith('end')) return Number(text);
  const untilEnd = faults.secondsUntilNextEnd();
  return untilEnd === undefined ? 0 : Math.max(0, untilEnd + Number(text.slice('end'.length)));
}
