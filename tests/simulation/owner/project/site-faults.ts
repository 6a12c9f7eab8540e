// The faults of a project's site, and when it was last disturbed by one.

import type { Faults } from '../faults.ts';
import { ZONES } from '../sequence.ts';
import type { ProjectSite } from './site.ts';

/** The time that a site has to recover from a fault, or to adapt to one. */
export const SETTLE_SECONDS = 60;

export interface SiteFaults extends Faults {
  /** Whether no fault has been active since some time before `sinceMs`. */
  readonly isCalmSince: (sinceMs: number) => boolean;
  /** The zone that has been off since some time before `sinceMs`, while nothing else has failed. */
  readonly lostZoneSince: (sinceMs: number) => string | undefined;
}

export function createSiteFaults({ world: { clock }, faults }: ProjectSite): SiteFaults {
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
