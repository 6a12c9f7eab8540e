// The owner of a Compose project: what its operations can use, and what it knows of its own site.

import { ZONES } from '../sequence.ts';
import type { SiteFaults } from './site-faults.ts';
import type { ProjectSite, SiteMachine } from './site.ts';

/** A command line that the owner may have to run several times, with what it expects of it. */
export interface Operation {
  readonly line: string;
  /** Runs before each attempt. The attempt is given up if it resolves with false. */
  readonly prepare?: () => Promise<boolean>;
  /** Whether a later operation has replaced it, so that it is not repeated. */
  readonly isObsolete?: () => boolean;
  /** Whether nothing that the owner knows of justifies a refusal, while all machines work. */
  readonly isPossible: () => boolean;
  /** Everyday work, which must also succeed while a zone is down. */
  readonly isEveryday?: true;
  /** Planned work, during which the workloads must keep serving. */
  readonly isPlanned?: true;
  /** The machines that it takes out of service permanently, or until `uncordon`. */
  readonly vacates?: readonly string[];
  readonly reboots?: readonly string[];
  /** After exit code 0: how the promised state is missing, if it is. */
  readonly brokenPromise?: () => Promise<string | undefined>;
  /** After a refusal: what is wrong with the state that it has left, if anything is. */
  readonly brokenRefusal?: () => Promise<string | undefined>;
  /** Runs once the operation has succeeded, or was refused although nothing disturbed it. */
  readonly finish?: (isDone: boolean) => Promise<void> | void;
}

/** Undefined if the step makes no sense in the present state. */
export type PlanOperation = (owner: ProjectOwner, args: readonly string[]) => Operation | undefined;

export interface ProjectOwner extends ProjectSite {
  /** The words of the sequence's setup. */
  readonly parts: readonly string[];
  /** The operations that have begun, and are running or must be repeated. */
  readonly unfinished: Set<Operation>;
  /** Those whose command is running. */
  readonly running: Set<Operation>;
  /** Those whose last command was killed. */
  readonly killed: Set<Operation>;
  /** The machines that the owner has drained, and not uncordoned since. */
  readonly cordoned: Set<string>;
  /** The printed remedies that have not succeeded yet. */
  readonly remedies: Set<string>;
  readonly removedZones: Set<string>;
  readonly faults: SiteFaults;
  /** The numbers of the last upgrade that was begun, and of the last that has succeeded or was cancelled. */
  readonly upgrades: { begun: number; ended: number };
  readonly project: {
    lastVersion: number;
    /** The last version whose deployment has succeeded. */
    workingVersion: number | undefined;
    /** From the start of a broken version's deployment until it has been replaced. */
    mayBeBroken: boolean;
    /** While the owner has stopped the database for a restore, or taken the project down. */
    isStopped: boolean;
    /** While the owner has taken the project down. */
    isDown: boolean;
    /** While the database's only data is in the trash. */
    isInTrash: boolean;
    /** The highest goal that the owner has asked for. */
    goal: 'nothing' | 'machine' | 'zone';
    reachedGoal: 'machine' | 'zone' | undefined;
    /** The database's writes that the backup must have. */
    savedWrites: readonly number[] | undefined;
    hasSchedule: boolean;
  };
}

/** The machines that have Skein, and belong to the site. */
export const installedMachines = (
  { machines, removedZones }: ProjectOwner,
  zone?: string,
): readonly SiteMachine[] =>
  machines.filter(
    (machine) =>
      machine.state() === 'installed' &&
      !removedZones.has(machine.zone) &&
      machine.zone === (zone ?? machine.zone),
  );

export const installedZones = (owner: ProjectOwner): readonly string[] =>
  ZONES.filter((zone) => installedMachines(owner, zone).length > 0);

/** The other machines of its zone to which the pods of this one could move. */
export function alternativesTo(
  owner: ProjectOwner,
  { zone, name }: SiteMachine,
): readonly SiteMachine[] {
  const vacated = [
    ...owner.cordoned,
    ...[...owner.unfinished].flatMap(({ vacates = [] }) => vacates),
  ];
  return installedMachines(owner, zone).filter(
    (other) => other.name !== name && other.runsPeer() && !vacated.includes(other.name),
  );
}

export const databaseZone = ({ database }: ProjectOwner): string =>
  database.lastMachine()?.zone ?? ZONES[0];

/** The machine that a step names: `db`, one with `web`, or the `first`, `second` or `last` of the database's zone. */
export function chooseMachine(
  owner: ProjectOwner,
  word: string | undefined,
): SiteMachine | undefined {
  const candidates = installedMachines(owner, databaseZone(owner));
  const choices: Readonly<Record<string, SiteMachine | undefined>> = {
    db: owner.database.lastMachine(),
    web: owner.services.machinesOf('web')[0],
    first: candidates[0],
    second: candidates[1],
    last: candidates.at(-1),
  };
  return installedMachines(owner).find((machine) => machine === choices[word ?? '']);
}

/** The owner names a zone only if it is not the one to which the laptop signed in. */
export const zoneFlag = (zone: string): string => (zone === ZONES[0] ? '' : ` --zone ${zone}`);
