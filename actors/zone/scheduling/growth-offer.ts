// The part of a capacity offer that needs new machines. Pure.

import type { Offer } from '../../objects/federation/capacity-offers.ts';
import type { Growth } from '../../objects/scheduling/zone-growth.ts';
import type { Demand } from './demand.ts';

/** The default limit of a Node. */
const PODS_PER_MACHINE = 110;

/** Only requests count. Replicas that no new machine accepts for another reason leave the zone after their wait. */
export function growthOffer(
  growth: Growth | undefined,
  presentMachines: number,
  { cpuMillis, memoryBytes }: Pick<Demand['allocation'], 'cpuMillis' | 'memoryBytes'>,
): Offer['grows'] {
  if (growth === undefined) return undefined;
  const fitting = (has: number, needs: number): number =>
    needs === 0 ? Infinity : Math.floor(has / needs);
  const perMachine = Math.min(
    PODS_PER_MACHINE,
    fitting(growth.cpuMillis, cpuMillis),
    fitting(growth.memoryBytes, memoryBytes),
  );
  const count = perMachine * (growth.machines - presentMachines);
  return count > 0
    ? { count, price: growth.price / perMachine, waitMs: growth.waitSeconds * 1_000 }
    : undefined;
}
