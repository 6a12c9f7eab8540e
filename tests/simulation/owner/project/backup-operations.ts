// The owner's backups and restores.

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeReport } from '../../../../actors/index.ts';
import { NAMESPACE } from '../applications.ts';
import {
  hasRoomForClaim,
  IN_NAMESPACE,
  insist,
  isDatabaseFree,
  mayStop,
  START_SECONDS,
} from './database-steps.ts';
import { CLAIM } from './project-files.ts';
import type { PlanOperation, ProjectOwner } from './project-owner.ts';

const BACKUP = 'shop.backup';
const FOLDER = 'backups';
const PASSPHRASE_FLAG = '--passphrase-file passphrase';

/** Two periods: a backup that is under way may be older than the wait for it. */
const BACKUP_TIMEOUT_MS = 630_000;
const POLL_SECONDS = 30;

const writePassphrase = (home: string): void =>
  writeFileSync(join(home, 'passphrase'), 'a passphrase of some length');

const backUp: PlanOperation = (owner) => {
  const { project, home, database } = owner;
  if (project.isStopped || project.hasSchedule) return undefined;
  const writes = database.writes();
  writePassphrase(home);
  return {
    line: `backup ${BACKUP} ${PASSPHRASE_FLAG}`,
    isPossible: () => isDatabaseFree(owner),
    brokenPromise: async () =>
      existsSync(join(home, `${BACKUP}.volumes`, `${NAMESPACE}.${CLAIM}`))
        ? undefined
        : 'the backup lacks the claim',
    finish: (isDone) => void (isDone && (project.savedWrites = writes)),
  };
};

/** From here on, the owner relies on the schedule and makes no backup by hand. */
const schedule: PlanOperation = ({ project, home, sharesHome }) => {
  if (!sharesHome || project.savedWrites !== undefined) return undefined;
  writePassphrase(home);
  mkdirSync(join(home, FOLDER), { recursive: true });
  project.hasSchedule = true;
  return {
    line: `backup schedule ${join(home, FOLDER)} --every 5m ${PASSPHRASE_FLAG}`,
    isPossible: () => true,
  };
};

const sourceOf = ({ project }: ProjectOwner): string => (project.hasSchedule ? FOLDER : BACKUP);

const mayRestore = (owner: ProjectOwner): boolean =>
  (owner.project.hasSchedule || owner.project.savedWrites !== undefined) &&
  mayStop(owner) &&
  hasRoomForClaim(owner);

/** The time of the claim's last consistent backup, as `skein volumes` shows it. */
async function lastBackupMs({ skein }: ProjectOwner): Promise<number | undefined> {
  const { isDone, output } = await skein(`volumes ${IN_NAMESPACE} -o json`);
  const [json] = /^\{[^]*^\}/m.exec(output) ?? [];
  if (!isDone || json === undefined) return undefined;
  const { items } = JSON.parse(json) as { readonly items: readonly VolumeReport[] };
  const { lastBackup } = items.find(({ metadata }) => metadata.name === CLAIM)?.status ?? {};
  return lastBackup === undefined ? undefined : Date.parse(lastBackup);
}

/** With a schedule: all that the database had acknowledged before its last backup. A write's value is its time. */
async function promisedWrites(owner: ProjectOwner): Promise<readonly number[] | undefined> {
  const { project, database } = owner;
  if (!project.hasSchedule) return project.savedWrites;
  const untilMs = await lastBackupMs(owner);
  return untilMs === undefined ? undefined : database.writes().filter((write) => write < untilMs);
}

/** Waits for a scheduled backup of the present data. Resolves with whether the owner has a schedule. */
export async function awaitScheduledBackup(owner: ProjectOwner): Promise<boolean> {
  const { world, project } = owner;
  if (!project.hasSchedule) return false;
  const sinceMs = world.clock.wallMs();
  while (((await lastBackupMs(owner)) ?? 0) < sinceMs) {
    if (world.clock.wallMs() > sinceMs + BACKUP_TIMEOUT_MS) {
      world.fail('unsaved', 'the schedule no longer saves the database');
      return false;
    }
    await world.sleep(POLL_SECONDS);
  }
  return true;
}

/** Replaces the database's claim with that of the backup. The owner does nothing else with the project meanwhile. */
const restore: PlanOperation = (owner) => {
  const { project, database, skein } = owner;
  if (!mayRestore(owner)) return undefined;
  project.isStopped = true;
  let isDeleted = false;
  return {
    line: `restore ${sourceOf(owner)} pvc/${CLAIM} ${IN_NAMESPACE} ${PASSPHRASE_FLAG}`,
    prepare: async () => {
      if (isDeleted) return true;
      const savedWrites = await promisedWrites(owner);
      if (savedWrites === undefined) return (project.isStopped = false);
      await insist(owner, 'compose stop db');
      database.keepOnly(savedWrites);
      await insist(owner, `delete pvc ${CLAIM} --ignore-not-found ${IN_NAMESPACE}`);
      isDeleted = true;
      return true;
    },
    isPossible: () => owner.cordoned.size === 0,
    finish: async () => {
      if (!(await skein('compose start db')).isDone) owner.remedies.add('compose start db');
      project.isStopped = false;
    },
  };
};

/** Puts the claim back while the database runs. Its writes meanwhile are given up, whichever volume it ends with. */
const replace: PlanOperation = (owner) => {
  const { project, database } = owner;
  if (!mayRestore(owner)) return undefined;
  project.isStopped = true;
  let isPrepared = false;
  let unsavedWrite: number | undefined;
  return {
    line: `restore ${sourceOf(owner)} pvc/${CLAIM} --replace ${IN_NAMESPACE} ${PASSPHRASE_FLAG}`,
    prepare: async () => {
      if (isPrepared) return true;
      const savedWrites = await promisedWrites(owner);
      if (savedWrites === undefined) return (project.isStopped = false);
      isPrepared = true;
      // A scheduled backup may save any write before the restore has chosen its backup.
      if (!project.hasSchedule && (await database.writesWithin(START_SECONDS)))
        unsavedWrite = database.writes().at(-1);
      database.recordWrites(false);
      database.keepOnly(savedWrites);
      return true;
    },
    isPossible: () => owner.cordoned.size === 0,
    brokenPromise: async () => {
      if (!(await database.writesWithin(START_SECONDS))) return 'the database does not run';
      const isOld = unsavedWrite !== undefined && (await database.has(unsavedWrite));
      return isOld ? 'the database still has its old data' : undefined;
    },
    finish: () => {
      database.recordWrites(true);
      project.isStopped = false;
    },
  };
};

export const BACKUP_OPERATIONS: Readonly<Record<string, PlanOperation>> = {
  backup: backUp,
  schedule,
  restore,
  replace,
};
