// Checks of what the laptop can do and is told: it reaches every zone that works, and `doctor` sees what is down.

import { existsSync } from 'node:fs';
import { usualLoginFile } from '../../../../cli/client/kubeconfig/login-files.ts';
import { ZONES } from '../sequence.ts';
import { databaseZone, installedZones, zoneFlag, type ProjectOwner } from './project-owner.ts';

/** A failure that lasts this long is not due to an election. */
const RETRY_SECONDS = 20;
/** The time that `doctor` has to notice a stopped workload. */
const DIAGNOSIS_SECONDS = 60;

async function keepsQuorum({ world, hasQuorum }: ProjectOwner, zone: string): Promise<boolean> {
  const endMs = world.clock.monotonicMs() + RETRY_SECONDS * 1_000;
  while (world.clock.monotonicMs() < endMs) {
    if (!(await hasQuorum(zone))) return false;
    await world.sleep(0.5);
  }
  return true;
}

/** A `zones remove` that was killed may have taken effect. The owner sees that in the list of zones. */
async function noteRemovedZones(owner: ProjectOwner): Promise<void> {
  for (const { line } of owner.unfinished) {
    const [, zone, flags = ''] = /^zones remove (\S+)(.*)/.exec(line) ?? [];
    if (zone === undefined) continue;
    const { isDone, output } = await owner.skein(`zones${flags}`);
    if (isDone && !new RegExp(`^${zone} `, 'm').test(output)) owner.removedZones.add(zone);
  }
}

export async function checkReach(owner: ProjectOwner): Promise<void> {
  const { world, skein, home, hasQuorum } = owner;
  if (!existsSync(usualLoginFile(home))) return;
  await noteRemovedZones(owner);
  for (const zone of installedZones(owner)) {
    // A zone gives the laptop its rights in the last step of `machines add`.
    if ([...owner.unfinished].some(({ line }) => line.includes(`add ${zone}-p01`))) continue;
    const flag = owner.removedZones.has(ZONES[0]) ? ` --zone ${zone}` : zoneFlag(zone);
    const fails = async (): Promise<boolean> =>
      (await hasQuorum(zone)) && !(await skein(`get nodes${flag}`)).isDone && hasQuorum(zone);
    if ((await fails()) && (await keepsQuorum(owner, zone)) && (await fails()))
      world.fail('lockout', `zone ${zone} has a quorum, and the laptop cannot reach it`);
  }
}

/** Runs `doctor`. If a service is down, that comes after the time that `doctor` has to notice it. */
export async function checkDoctor(owner: ProjectOwner): Promise<void> {
  const { world, skein, services, project, remedies } = owner;
  const isDown = (service: string): boolean => services.machinesOf(service).length === 0;
  const isWanted = (): boolean =>
    project.workingVersion !== undefined &&
    !project.isStopped &&
    !project.mayBeBroken &&
    remedies.size === 0;
  const down = ['db', 'web'].find(isDown);
  const staysDown =
    down !== undefined &&
    !(await world.waitFor(() => !isDown(down) || !isWanted(), DIAGNOSIS_SECONDS));
  const { isDone } = await skein(`doctor${zoneFlag(databaseZone(owner))}`);
  if (isDone && staysDown && isDown(down))
    world.fail('doctor', `doctor finds no fault while ${down} is down`);
}
