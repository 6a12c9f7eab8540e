// Starts the actors that compete for this peer's duties, and the one that spreads them over the zone.

import type { ActorRef } from '../../runtime/index.ts';
import { balancerActor } from '../zone/duties/balancer-actor.ts';
import { dutyActor } from '../zone/duties/duty-actor.ts';
import type { DutyMessage } from '../zone/duties/duty-actor.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import { gatedByFormatLevel } from '../zone/duties/format-level-gate.ts';
import type { OpenedParts } from './peer-parts.ts';
import { supervision } from './supervision.ts';

export function spawnDuties(
  { system, mesh, store }: Pick<OpenedParts, 'system' | 'mesh' | 'store'>,
  definitions: readonly DutyDefinition[],
): void {
  const duties = new Map<string, ActorRef<DutyMessage>>();
  for (const duty of definitions) {
    const args = { definition: gatedByFormatLevel(duty, store), store, mesh };
    const actor = system.spawn(`duty-${duty.name}`, dutyActor, args, supervision);
    if (duty.isMovable === true) duties.set(duty.name, actor);
  }
  system.spawn('balancer', balancerActor, { duties, store, mesh }, supervision);
}
