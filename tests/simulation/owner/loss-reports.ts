// The losses of writes that `skein move` has shown to the user.

import { MOVE_PATH } from './cluster-views.ts';
import type { OwnerWorld } from './world.ts';
import type { Move } from '../../../actors/index.ts';

export interface LossReports {
  /** Reads the zone's report of the last takeover. False if the zone does not respond. */
  readonly read: (zone: string) => Promise<boolean>;
  /** Whether a report so far includes a write of this wall-clock time. */
  readonly covers: (writtenMs: number) => boolean;
}

export function collectLossReports(world: OwnerWorld): LossReports {
  const intervals = new Map<string, { readonly fromMs: number; readonly toMs: number }>();
  return {
    read: async (zone) => {
      const { status, body } = await world.get(zone, MOVE_PATH);
      const takeover = status === 200 ? (body as Move).status.takeover : undefined;
      if (takeover?.lostSince !== undefined) {
        const { lostSince, fencedAt } = takeover;
        intervals.set(fencedAt, { fromMs: Date.parse(lostSince), toMs: Date.parse(fencedAt) });
      }
      return status === 200 || status === 404;
    },
    covers: (writtenMs) =>
      [...intervals.values()].some(({ fromMs, toMs }) => fromMs <= writtenMs && writtenMs <= toMs),
  };
}
