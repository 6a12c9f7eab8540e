// What the operations on the project and on its backups know about the database, and the step that they share.

import { NAMESPACE } from '../applications.ts';
import { databaseZone, installedMachines, type ProjectOwner } from './project-owner.ts';

export const IN_NAMESPACE = `--namespace ${NAMESPACE}`;
/** For a pod that nothing keeps from starting. */
export const START_SECONDS = 60;

/** Whether the database could run, as far as the owner knows. */
export const isDatabaseFree = ({ cordoned, project }: ProjectOwner): boolean =>
  cordoned.size === 0 && !project.mayBeBroken && !project.isStopped;

export const mayStop = (owner: ProjectOwner): boolean =>
  owner.unfinished.size === 0 && isDatabaseFree(owner);

/** A new replicated volume needs two machines. */
export const hasRoomForClaim = (owner: ProjectOwner): boolean =>
  owner.project.goal !== 'machine' || installedMachines(owner, databaseZone(owner)).length >= 2;

/** Repeats a step that the owner cannot skip, until the faults let it succeed. */
export async function insist(owner: ProjectOwner, line: string): Promise<void> {
  const { world, faults, running } = owner;
  for (;;) {
    const startMs = world.clock.monotonicMs();
    const { isDone, output } = await owner.skein(line);
    if (isDone) return;
    if (faults.isCalmSince(startMs) && running.size === 1)
      world.fail('refused', `skein ${line} failed: ${output.trim()}`);
    await world.sleep(START_SECONDS);
  }
}
