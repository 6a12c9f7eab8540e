// The faults of a sequence. Each is written `NAME TARGET… SECONDS`, and ends by itself while later steps run.

import type { EndOutage, Outages } from './outages.ts';
import type { Machine, OwnerWorld } from './world.ts';

interface FaultContext {
  readonly outages: Outages;
  readonly all: readonly Machine[];
}

type Machines = readonly Machine[];
type Fault = (context: FaultContext, target: Machines, other: Machines) => readonly EndOutage[];

const cutOneWay: Fault = ({ outages }, target, other) =>
  target.flatMap((from) =>
    other.filter((to) => !target.includes(to)).map((to) => outages.cut(from, to)),
  );

const cutBothWays: Fault = (context, target, other) => {
  const outside = other.filter((machine) => !target.includes(machine));
  return [...cutOneWay(context, target, outside), ...cutOneWay(context, outside, target)];
};

const FAULTS: Readonly<Record<string, Fault>> = {
  off: ({ outages }, target) => target.map(outages.powerOff),
  crash: ({ outages }, target) => target.map(outages.crash),
  'stop-peer': ({ outages }, target) => target.map(outages.stop),
  freeze: ({ outages }, target) => target.map(outages.freeze),
  isolate: (context, target) => cutBothWays(context, target, context.all),
  cut: cutBothWays,
  'one-way': cutOneWay,
};

export const isFault = (action: string): boolean => Object.hasOwn(FAULTS, action);

export interface Faults {
  /** A target is the name of a zone or of a machine. */
  readonly begin: (name: string, args: readonly string[]) => void;
  /** Undefined if no fault is active. */
  readonly secondsUntilNextEnd: () => number | undefined;
  readonly endAll: () => void;
}

export function createFaults(world: OwnerWorld, outages: Outages): Faults {
  const { clock, machines } = world;
  /** The function that ends each active fault, with the time at which it is due. */
  const active = new Map<() => void, number>();
  const machinesOf = (target: string | undefined): Machines =>
    machines.filter(({ zone, member }) => zone === target || member.name === target);

  return {
    begin: (name, args) => {
      const [target, other] = args.slice(0, -1);
      const durationMs = Number(args.at(-1)) * 1_000;
      const ends =
        FAULTS[name]?.({ outages, all: machines }, machinesOf(target), machinesOf(other)) ?? [];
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
