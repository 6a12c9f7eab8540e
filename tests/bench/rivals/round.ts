// One round of the comparison: one orchestrator on three new machines, from their start to a power cut.

import { setTimeout as delay } from 'node:timers/promises';
import type { Machine } from '../../containerd/machine.ts';
import { median } from '../consensus/contender.ts';
import { groupCost, type FamilyCost } from '../peers/family-cost.ts';
import { orchestratorProcessesOf } from './observer.ts';
import type { Orchestrator } from './orchestrator.ts';
import type { Figures } from './table.ts';
import {
  MACHINES,
  nextMark,
  onNewMachines,
  PAUSE_MS,
  PODS,
  secondsOf,
  timeDeploy,
  timePowerCut,
} from './steps.ts';

const ROLLOUTS = 3;

export interface RoundPlan {
  /** The index of the machine that loses its power. */
  readonly victim: number;
  readonly settleMs: number;
  readonly idleMs: number;
}

async function measure(
  orchestrator: Orchestrator,
  machines: readonly Machine[],
  disk: readonly string[],
  plan: RoundPlan,
): Promise<Figures> {
  const deploy = (name: string, replicas: number, mark = nextMark()): Promise<number> =>
    timeDeploy(orchestrator, machines[0]!, { name, replicas, mark });
  const cluster = await secondsOf(() => orchestrator.start(machines, disk));
  // These pods also pull the image to every machine.
  await deploy('warm', MACHINES);
  await delay(plan.settleMs);
  const costs = await groupCost(() => machines.map(orchestratorProcessesOf), plan.idleMs);
  const mean = (field: keyof FamilyCost): number =>
    costs.reduce((sum, cost) => sum + cost[field], 0) / MACHINES;
  const singles: number[] = [];
  for (const name of ['one', 'two', 'three']) singles.push(await deploy(name, 1));
  const thirtyPods = await deploy('web', PODS);
  await delay(PAUSE_MS);
  const marks = Array.from({ length: ROLLOUTS }, nextMark);
  const rollouts: number[] = [];
  for (const mark of marks) {
    rollouts.push(await deploy('web', PODS, mark));
    await delay(PAUSE_MS);
  }
  return {
    cluster,
    idleCpu: mean('cpuPercent'),
    idleResident: mean('residentMb'),
    idlePrivate: mean('ownMb'),
    onePod: median(singles),
    thirtyPods,
    rollingUpdate: median(rollouts),
    powerCut: await timePowerCut(machines[plan.victim % MACHINES]!, marks.at(-1)!),
  };
}

export const runRound = (orchestrator: Orchestrator, plan: RoundPlan): Promise<Figures> =>
  onNewMachines(orchestrator, (machines, disk) => measure(orchestrator, machines, disk, plan));
