// The owner's operations on machines and zones.

import { archiveOf, FIRST_RELEASE, type SiteMachine } from './site.ts';
import {
  alternativesTo,
  chooseMachine,
  databaseZone,
  installedMachines,
  installedZones,
  zoneFlag,
  type PlanOperation,
  type ProjectOwner,
} from './project-owner.ts';

import { SETTLE_SECONDS } from './site-faults.ts';

const TIMEOUT_FLAG = '--timeout 90s';
const EVACUATION_SECONDS = 30;

const namesOf = (machines: readonly SiteMachine[]): readonly string[] =>
  machines.map(({ name }) => name);

/** Whether pods may leave a machine: nothing holds them, and the owner's own cordons are not in the way. */
const mayEvict = ({ parts, cordoned, project }: ProjectOwner): boolean =>
  !parts.includes('budget') && cordoned.size === 0 && !project.mayBeBroken;

/** `add ZONE COUNT` */
const add: PlanOperation = (owner, [zone = '', count]) => {
  const planned = [...owner.unfinished].map(({ line }) => line).join(' ');
  const added = owner.machines
    .filter((machine) => machine.zone === zone && machine.state() === 'bare')
    .filter(({ name }) => !planned.includes(name))
    .slice(0, Number(count));
  const isFounded = installedMachines(owner, zone).length > 0;
  if (added.length === 0 || (!isFounded && !namesOf(added).includes(`${zone}-p01`)))
    return undefined;
  return {
    line: `machines add ${namesOf(added).join(' ')} --zone ${zone} --archive ${archiveOf(FIRST_RELEASE)}`,
    isPossible: () => true,
    brokenPromise: async () => {
      const missing = added.filter(({ runsPeer }) => !runsPeer());
      return missing.length > 0 ? `no peer runs on ${namesOf(missing).join()}` : undefined;
    },
  };
};

/** `reconfigure VALUE`: gives all machines of the database's zone a label. */
const reconfigure: PlanOperation = (owner, [value]) => {
  const zone = databaseZone(owner);
  const chosen = installedMachines(owner, zone);
  if (chosen.length === 0) return undefined;
  return {
    line: `machines add ${namesOf(chosen).join(' ')} --zone ${zone} --archive ${archiveOf(FIRST_RELEASE)} --reconfigure -- --label rack=${value}`,
    isPlanned: true,
    isPossible: () => chosen.every(({ state }) => state() === 'installed'),
    brokenPromise: async () => {
      const missing = chosen.filter(({ runsPeer }) => !runsPeer());
      return missing.length > 0 ? `no peer runs on ${namesOf(missing).join()}` : undefined;
    },
  };
};

const remove: PlanOperation = (owner, [word]) => {
  const machine = chooseMachine(owner, word);
  if (machine === undefined || owner.project.isInTrash) return undefined;
  const { name } = machine;
  return {
    line: `machines remove ${name} --yes${zoneFlag(machine.zone)}`,
    isPlanned: true,
    vacates: [name],
    isPossible: () =>
      mayEvict(owner) &&
      owner.project.goal === 'nothing' &&
      alternativesTo(owner, machine).length > 0,
    brokenPromise: async () => (machine.state() === 'gone' ? undefined : `${name} still has Skein`),
  };
};

/** A machine dies, at a moment when the site should survive that. */
const lose: PlanOperation = (owner, [word]) => {
  const { world, faults, database, project } = owner;
  const machine = chooseMachine(owner, word);
  if (machine === undefined) return undefined;
  const { name, zone } = machine;
  const isSpare = (): boolean =>
    faults.isCalmSince(world.clock.monotonicMs()) &&
    owner.unfinished.size === 1 &&
    alternativesTo(owner, machine).length >= 2 &&
    database.machine() !== undefined &&
    (database.machine() !== name || project.reachedGoal === 'machine');
  return {
    line: `peers remove ${name}${zoneFlag(zone)}`,
    prepare: async () => {
      if (machine.state() === 'gone') return true;
      await world.sleep(SETTLE_SECONDS);
      if (!isSpare()) return false;
      faults.begin('destroy', [name, '0']);
      owner.cordoned.delete(name);
      await world.sleep(SETTLE_SECONDS);
      return true;
    },
    isPossible: () => true,
  };
};

const drain: PlanOperation = (owner, [word]) => {
  const machine = chooseMachine(owner, word);
  if (machine === undefined) return undefined;
  const { name } = machine;
  return {
    line: `drain ${name} --ignore-daemonsets ${TIMEOUT_FLAG}${zoneFlag(machine.zone)}`,
    isPlanned: true,
    prepare: async () => Boolean(owner.cordoned.add(name)),
    isPossible: () => !owner.parts.includes('budget') && alternativesTo(owner, machine).length > 0,
    brokenPromise: async () => {
      const left = ['db', 'web'].filter((service) =>
        owner.services.machinesOf(service).includes(machine),
      );
      return left.length > 0 ? `${left.join(' and ')} still runs on ${name}` : undefined;
    },
  };
};

/** Undoes the oldest drain. */
const uncordon: PlanOperation = (owner) => {
  const machine = installedMachines(owner).find(({ name }) => owner.cordoned.has(name));
  if (machine === undefined) return undefined;
  const { name } = machine;
  return {
    line: `uncordon ${name}${zoneFlag(machine.zone)}`,
    isPossible: () => true,
    finish: (isDone) => {
      const isDraining = [...owner.unfinished].some(({ line }) => line.startsWith(`drain ${name}`));
      if (isDone && !isDraining) owner.cordoned.delete(name);
    },
  };
};

/** `reboot all`, or `reboot MACHINE`. With a further word, volumes move first. */
const reboot: PlanOperation = (owner, [word, moving]) => {
  const zone = chooseMachine(owner, word)?.zone ?? databaseZone(owner);
  const chosen = installedMachines(owner, zone).filter(
    (machine) => word === 'all' || machine === chooseMachine(owner, word),
  );
  if (chosen.length === 0) return undefined;
  const bootsBefore = chosen.map(({ boots }) => boots());
  return {
    line: `machines reboot ${namesOf(chosen).join(' ')} ${moving ? '--move-volumes ' : ''}--yes ${TIMEOUT_FLAG}${zoneFlag(zone)}`,
    isPlanned: true,
    reboots: namesOf(chosen),
    isPossible: () =>
      mayEvict(owner) &&
      installedMachines(owner, zone).length >= 3 &&
      chosen.every(({ state }) => state() === 'installed'),
    brokenPromise: async () => {
      const skipped = chosen.filter((machine, index) => machine.boots() === bootsBefore[index]);
      if (skipped.length > 0) return `${namesOf(skipped).join()} did not reboot`;
      const nodes = await owner.list(zone, 'nodes');
      const cordoned = nodes
        .flatMap(({ metadata, spec }) =>
          spec?.unschedulable === true ? (metadata?.name ?? '') : [],
        )
        .find((name) => namesOf(chosen).includes(name) && !owner.cordoned.has(name));
      return cordoned && `${cordoned} stays cordoned`;
    },
  };
};

/** Leaves a cloud, once the database has been evacuated from it. */
const retire: PlanOperation = (owner, [zone = '']) => {
  const zones = installedZones(owner);
  const beside = zones.find((other) => other !== zone);
  const { goal, isInTrash } = owner.project;
  if (zones.length < 3 || beside === undefined || goal !== 'zone' || isInTrash) return undefined;
  return {
    line: `zones remove ${zone}${zoneFlag(beside)}`,
    isPlanned: true,
    vacates: namesOf(installedMachines(owner, zone)),
    prepare: async () => {
      if (owner.removedZones.has(zone)) return true;
      if ((await owner.skein(`evacuate ${zone}`)).isDone)
        await owner.world.sleep(EVACUATION_SECONDS);
      if (databaseZone(owner) !== zone) return true;
      owner.remedies.add(`zones open ${zone}`);
      return false;
    },
    isPossible: () => false,
    finish: (isDone) => void (isDone && owner.removedZones.add(zone)),
  };
};

export const MACHINE_OPERATIONS: Readonly<Record<string, PlanOperation>> = {
  add,
  reconfigure,
  remove,
  drain,
  uncordon,
  reboot,
  retire,
  lose,
};
