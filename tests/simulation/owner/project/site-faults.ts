// The faults of a site with installed machines, and when it was last disturbed by one.

import { createFaults, type Fault, type Faults } from '../faults.ts';
import { createOutages } from '../outages.ts';
import { ZONES } from '../sequence.ts';
import type { BareSite } from './bare-site.ts';

/** The time that a site has to recover from a fault, or to adapt to one. */
export const SETTLE_SECONDS = 60;

export interface SiteFaults extends Faults {
  /** Whether no fault has been active since some time before `sinceMs`. */
  readonly isCalmSince: (sinceMs: number) => boolean;
  /** The zone that has been off since some time before `sinceMs`, while nothing else has failed. */
  readonly lostZoneSince: (sinceMs: number) => string | undefined;
}

export function createSiteFaults({ world, machines }: BareSite): SiteFaults {
  const { clock } = world;
  const refuseReboots: Fault = (_context, target) =>
    target.map(({ member }) => {
      machines.of(member).refusesReboots = true;
      return () => (machines.of(member).refusesReboots = false);
    });
  const outages = createOutages(world, {
    cutPower: ({ member }) => machines.cutPower(member),
    turnOn: ({ member }) => machines.boot(member),
  });
  const faults = createFaults(world, outages, { 'refuse-reboots': refuseReboots });
  let begun: readonly {
    readonly lostZone: string | undefined;
    readonly fromMs: number;
    readonly toMs: number;
  }[] = [];
  const activeSince = (sinceMs: number): typeof begun =>
    begun.filter(({ toMs }) => toMs > sinceMs - SETTLE_SECONDS * 1_000);

  return {
    ...faults,
    begin: (name, args) => {
      const lostZone = name === 'off' ? ZONES.find((zone) => zone === args[0]) : undefined;
      const fromMs = clock.monotonicMs();
      begun = [...begun, { lostZone, fromMs, toMs: fromMs + Number(args.at(-1)) * 1_000 }];
      faults.begin(name, args);
    },
    endAll: () => {
      begun = begun.map((fault) => ({ ...fault, toMs: Math.min(fault.toMs, clock.monotonicMs()) }));
      faults.endAll();
    },
    isCalmSince: (sinceMs) => activeSince(sinceMs).length === 0,
    lostZoneSince: (sinceMs) => {
      const [fault, other] = activeSince(sinceMs);
      if (fault === undefined || other !== undefined) return undefined;
      const hasLasted =
        fault.fromMs <= sinceMs - SETTLE_SECONDS * 1_000 && fault.toMs > clock.monotonicMs();
      return hasLasted ? fault.lostZone : undefined;
    },
  };
}
