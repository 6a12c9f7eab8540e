// Decides when a maintenance must wait for other work in the zone. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import {
  hasTurn,
  maintenanceTitle,
  openMaintenances,
  presentMachine,
  remainingMachines,
  type Maintenance,
} from '../../objects/maintenance/maintenance-record.ts';
import { hasEnded, moveRecords } from '../../objects/storage/volume-moves.ts';
import { isUpgrading } from '../../objects/upgrade/maintenance.ts';

/** Drains and removals of different machines run side by side. A reboot has the zone to itself, for one machine. */
export function otherWork(records: StoreView, own: Maintenance): string | undefined {
  if (isUpgrading(records)) return 'the zone is being upgraded';
  const all = openMaintenances(records);
  const remaining = new Set(remainingMachines(own));
  const place = all.findIndex(({ id }) => id === own.id);
  const isInTheWay = (other: Maintenance, index: number): boolean => {
    if (index === place) return false;
    const overlaps = remainingMachines(other).some((name) => remaining.has(name));
    const isExclusive = other.spec.type === 'reboot' || own.spec.type === 'reboot';
    return (overlaps && index < place) || ((overlaps || isExclusive) && hasTurn(other));
  };
  const other = all.find(isInTheWay);
  if (other !== undefined)
    return `the ${maintenanceTitle(other.spec)} by ${other.user.name} goes first`;
  const machines = own.spec.type === 'reboot' ? [presentMachine(own)] : own.spec.machines;
  const [claim] =
    [...moveRecords.list(records)].find(
      ([, move]) => !hasEnded(move) && machines.includes(move.node),
    ) ?? [];
  return claim && `the volume of claim ${claim} is moving`;
}

/** The machines that earlier maintenances remove. */
export function departingBefore(records: StoreView, own: Maintenance): readonly string[] {
  const all = openMaintenances(records);
  return all
    .slice(
      0,
      all.findIndex(({ id }) => id === own.id),
    )
    .filter(({ spec, phase }) => spec.type === 'leave' && phase !== 'finishing')
    .flatMap(remainingMachines);
}
