// Checks while the owner works: the services keep running, and no machine reboots unasked.

import { DEFAULT_HOLD_SECONDS } from '../../../../actors/kinds/core/service-annotations.ts';
import {
  alternativesTo,
  databaseZone,
  installedMachines,
  type ProjectOwner,
} from './project-owner.ts';
import type { SiteMachine } from './site.ts';

/** A reboot, or the last copy of a volume, takes a third of this. */
const PAUSE_LIMIT_SECONDS = 60;
/** Less than `web` takes to move. */
const EARLY_STOP_LIMIT_SECONDS = 3;
/** A machine may begin a requested reboot this long after the command has ended. */
const REBOOT_DELAY_MS = 10_000;

/** Whether planned work is the only thing that could stop a service. */
function isOnlyPlannedWork(owner: ProjectOwner): boolean {
  const { world, running, project } = owner;
  return (
    [...running].some(({ isPlanned }) => isPlanned) &&
    owner.faults.isCalmSince(world.clock.monotonicMs()) &&
    project.workingVersion !== undefined &&
    !project.mayBeBroken
  );
}

const runningLines = ({ running }: ProjectOwner): string =>
  [...running].map(({ line }) => `skein ${line}`).join(' and ');

/** While requests wait, `web` may restart with its database. Real proxies cannot be seen, so the customer judges them. */
const areRequestsWaiting = (owner: ProjectOwner): boolean =>
  owner.parts.includes('routed') &&
  installedMachines(owner, databaseZone(owner)).every(
    ({ name }) => owner.holdingMachines?.().includes(name) ?? true,
  );

/** A hold begins just before a container stops, and another stop may prolong it. */
function watchHolds({ world, services, holdingMachines = () => [] }: ProjectOwner): void {
  let heldSeconds = new Map<string, number>();
  services.onStop(() => heldSeconds.clear());
  world.every(1, () => {
    heldSeconds = new Map(
      holdingMachines().map((name) => [name, (heldSeconds.get(name) ?? 0) + 1]),
    );
    for (const [name, seconds] of heldSeconds)
      if (seconds > DEFAULT_HOLD_SECONDS + 1)
        world.fail('held', `${name} has held requests for ${seconds} s`);
  });
}

function watchWeb(owner: ProjectOwner): void {
  const { world, services } = owner;
  let serving: readonly SiteMachine[] = [];
  const check = (): void => {
    const before = serving;
    serving = services.servingMachines();
    const hadElsewhere = before.some((machine) => alternativesTo(owner, machine).length > 0);
    const isMissed = serving.length === 0 && !areRequestsWaiting(owner);
    if (isMissed && hadElsewhere && !owner.project.isDown && isOnlyPlannedWork(owner))
      world.fail('unavailable', `web has no ready replica during ${runningLines(owner)}`);
  };
  world.every(1, check);
  // A command may begin and end within a second.
  services.onStop(check);
}

function watchDatabasePauses(owner: ProjectOwner): void {
  const { world, database, project, cordoned } = owner;
  let pausedSeconds = 0;
  world.every(1, () => {
    const isHeld = project.isStopped || cordoned.size > 0;
    const isPaused = database.machine() === undefined && !isHeld && isOnlyPlannedWork(owner);
    pausedSeconds = isPaused ? pausedSeconds + 1 : 0;
    if (pausedSeconds > PAUSE_LIMIT_SECONDS)
      world.fail(
        'paused',
        `the database was down for ${PAUSE_LIMIT_SECONDS} s of ${runningLines(owner)}`,
      );
  });
}

/** A database that cannot move stops with its machine, and not while other pods are still leaving. */
function watchRebootOrder(owner: ProjectOwner): void {
  const { world, database, services, project, running } = owner;
  let last: { readonly machine: SiteMachine; readonly reboots: number } | undefined;
  let earlySeconds = 0;
  world.every(1, () => {
    const runningOn = database.machine() === undefined ? undefined : database.lastMachine();
    if (runningOn !== undefined) last = { machine: runningOn, reboots: runningOn.reboots() };
    if (last === undefined) return;
    const { machine, reboots } = last;
    const isEarly =
      runningOn === undefined &&
      project.goal === 'nothing' &&
      machine.reboots() === reboots &&
      services.machinesOf('web').includes(machine) &&
      [...owner.unfinished].every(
        (operation) => running.has(operation) && operation.reboots?.includes(machine.name),
      ) &&
      owner.cordoned.size === 0 &&
      isOnlyPlannedWork(owner);
    earlySeconds = isEarly ? earlySeconds + 1 : 0;
    if (earlySeconds > EARLY_STOP_LIMIT_SECONDS)
      world.fail('paused', `the database stops before web during ${runningLines(owner)}`);
  });
}

/** A reboot is wanted until its command has said that it is over. That of a killed command may still happen. */
function watchReboots(owner: ProjectOwner): void {
  const { world, machines, running, killed } = owner;
  for (const machine of machines) {
    let [reboots, wantedMs] = [0, -Infinity];
    world.every(1, () => {
      const nowMs = world.clock.monotonicMs();
      if ([...running, ...killed].some((operation) => operation.reboots?.includes(machine.name)))
        wantedMs = nowMs;
      if (machine.reboots() > reboots && nowMs - wantedMs > REBOOT_DELAY_MS)
        world.fail('unasked', `${machine.name} reboots after its command has ended`);
      reboots = machine.reboots();
    });
  }
}

export function watchPlannedWork(owner: ProjectOwner): void {
  watchWeb(owner);
  watchHolds(owner);
  watchDatabasePauses(owner);
  watchRebootOrder(owner);
  watchReboots(owner);
}
