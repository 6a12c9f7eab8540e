// The owner's operations on machines and zones.

import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { hasService } from '../operations/installed-machines.ts';
import type { Machine } from '../world.ts';
import { ARCHIVE } from './bare-site.ts';
import {
  alternativesTo,
  chooseMachine,
  databaseZone,
  installedMachines,
  installedZones,
  listObjects,
  zoneFlag,
  type PlanOperation,
  type ProjectOwner,
} from './project-owner.ts';

const TIMEOUT_FLAG = '--timeout 90s';
const EVACUATION_SECONDS = 30;

const namesOf = (machines: readonly Machine[]): readonly string[] =>
  machines.map(({ member }) => member.name);

/** Whether pods may leave a machine: nothing holds them, and the owner's own cordons are not in the way. */
const mayEvict = ({ parts, cordoned, project }: ProjectOwner): boolean =>
  !parts.includes('budget') && cordoned.size === 0 && !project.mayBeBroken;

/** `add ZONE COUNT` */
const add: PlanOperation = (owner, [zone = '', count]) => {
  const planned = [...owner.unfinished].map(({ line }) => line).join(' ');
  const added = owner.world.machines
    .filter((machine) => machine.zone === zone && !hasService(machine.member))
    .filter(({ member }) => !planned.includes(member.name))
    .slice(0, Number(count));
  const isFounded = installedMachines(owner, zone).length > 0;
  if (added.length === 0 || (!isFounded && !namesOf(added).includes(`${zone}-p01`)))
    return undefined;
  return {
    line: `machines add ${namesOf(added).join(' ')} --zone ${zone} --archive ${ARCHIVE}`,
    isPossible: () => true,
    brokenPromise: async () => {
      const missing = added.filter(({ member }) => member.life?.peer === undefined);
      return missing.length > 0 ? `no peer runs on ${namesOf(missing).join()}` : undefined;
    },
  };
};

const remove: PlanOperation = (owner, [word]) => {
  const machine = chooseMachine(owner, word);
  if (machine === undefined) return undefined;
  const { name } = machine.member;
  return {
    line: `machines remove ${name} --yes${zoneFlag(machine.zone)}`,
    isPlanned: true,
    vacates: [name],
    isPossible: () =>
      mayEvict(owner) &&
      owner.project.goal === 'nothing' &&
      alternativesTo(owner, machine).length > 0,
    brokenPromise: async () =>
      owner.ssh.isPurged(machine) ? undefined : `${name} still has Skein`,
  };
};

const drain: PlanOperation = (owner, [word]) => {
  const machine = chooseMachine(owner, word);
  if (machine === undefined) return undefined;
  const { name } = machine.member;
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
  const machine = installedMachines(owner).find(({ member }) => owner.cordoned.has(member.name));
  if (machine === undefined) return undefined;
  const { name } = machine.member;
  return {
    line: `uncordon ${name}${zoneFlag(machine.zone)}`,
    isPossible: () => true,
    finish: (isDone) => {
      const isDraining = [...owner.unfinished].some(({ line }) => line.startsWith(`drain ${name}`));
      if (isDone && !isDraining) owner.cordoned.delete(name);
    },
  };
};

/** `reboot all`, or `reboot MACHINE` */
const reboot: PlanOperation = (owner, [word]) => {
  const zone = chooseMachine(owner, word)?.zone ?? databaseZone(owner);
  const chosen = installedMachines(owner, zone).filter(
    (machine) => word === 'all' || machine === chooseMachine(owner, word),
  );
  if (chosen.length === 0) return undefined;
  const bootsOf = ({ member }: Machine): number => owner.machines.of(member).boots;
  const bootsBefore = chosen.map(bootsOf);
  return {
    line: `machines reboot ${namesOf(chosen).join(' ')} ${TIMEOUT_FLAG}${zoneFlag(zone)}`,
    isPlanned: true,
    reboots: namesOf(chosen),
    isPossible: () =>
      mayEvict(owner) &&
      installedMachines(owner, zone).length >= 3 &&
      chosen.every(({ member }) => member.standing !== 'gone'),
    brokenPromise: async () => {
      const skipped = chosen.filter((machine, index) => bootsOf(machine) === bootsBefore[index]);
      if (skipped.length > 0) return `${namesOf(skipped).join()} did not reboot`;
      const nodes = await listObjects<Node>(owner, zone, '/api/v1/nodes');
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
  if (zones.length < 3 || beside === undefined || owner.project.goal !== 'zone') return undefined;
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
  remove,
  drain,
  uncordon,
  reboot,
  retire,
};
