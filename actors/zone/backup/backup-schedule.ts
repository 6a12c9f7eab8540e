// The backup schedule: when backups are due, where they go, and how they are named. Pure.
//
//   schedule   one record in the store, set by an administrator
//   report     a second record with the outcome of the last attempts, written by the duty

import { z } from 'zod';
import { defineRecord, type RecordValue } from '../../../consensus/index.ts';
import { isObject } from '../../../runtime/index.ts';
import type { RecordRule } from '../../objects/store/proposed-writes.ts';
import type { BackupLabel } from './backup-file.ts';
import { backupGapSchema } from './backup-gaps.ts';
import { backupLock } from './backup-key.ts';

export const BACKUP_DUTY = 'backup';
/** The resource of the API through which the schedule is set. */
export const SCHEDULES = 'backupschedules';
const PREFIX = '/skein/backups/';
export const scheduleKey = `${PREFIX}schedule`;
export const reportKey = `${PREFIX}report`;

const LEAST_SECONDS = 300;
const MOST_SECONDS = 31 * 86_400;
const EVERY_LIMITS = 'the time between backups must be from 5 minutes to 31 days';
const RETENTION_LIMIT = 500;
/** The longest pause of pods, and that with `freeze`, unless the schedule has another. */
export const PAUSE_SECONDS = 5;
export const FREEZE_SECONDS = 15;
export const PAUSE_LIMIT_SECONDS = 600;

export const backupSchedule = z.object({
  /** A directory, or `s3://BUCKET/PREFIX`. */
  to: z
    .string()
    .regex(/^(\/|s3:\/\/[a-z0-9][a-z0-9.-]+(\/|$))/, 'must be /DIRECTORY or s3://BUCKET'),
  everySeconds: z.number().int().min(LEAST_SECONDS, EVERY_LIMITS).max(MOST_SECONDS, EVERY_LIMITS),
  /** Seconds after midnight, UTC. */
  atSeconds: z.number().int().min(0).max(86_399),
  /** How many backups are retained. */
  keep: z.number().int().min(1).max(RETENTION_LIMIT),
  lock: backupLock,
  /** Whether the files of all claims are saved too. */
  volumes: z.boolean().optional(),
  /** Whether the containers that use a claim are frozen while it is read. */
  freeze: z.boolean().optional(),
  /** A volume that changes while it is read is frozen for at most this long. */
  maxPauseSeconds: z.number().min(0).max(PAUSE_LIMIT_SECONDS).optional(),
  /** The zone in which a user has set the schedule, and all zones that have got it. */
  origin: z.string().max(253).optional(),
  zones: z.array(z.string().max(253)).max(256).optional(),
  /** The Secret with the bucket's credentials, as NAMESPACE/NAME. */
  secret: z
    .string()
    .regex(/^[^/]+\/[^/]+$/, 'must be NAMESPACE/NAME')
    .optional(),
});

export type BackupSchedule = z.infer<typeof backupSchedule>;

interface PauseSettings {
  readonly freeze?: boolean | undefined;
  readonly maxPauseSeconds?: number | null | undefined;
}

export const maxPauseOf = ({ freeze, maxPauseSeconds }: PauseSettings): number =>
  maxPauseSeconds ?? (freeze === true ? FREEZE_SECONDS : PAUSE_SECONDS);

/** A backup's name, and the time that it captures. */
const madeBackupSchema = z.object({
  name: z.string(),
  atMs: z.number(),
  /** Set only for backups with volumes, whose files carry the label too. */
  label: z.custom<BackupLabel>(isObject).exactOptional(),
});
export type MadeBackup = RecordValue<typeof madeBackupSchema>;

const backupReportSchema = z.object({
  /** The time and name of the last finished backup. */
  madeAtMs: z.number().exactOptional(),
  name: z.string().exactOptional(),
  /** The claims of which that backup has no consistent copy. Reports of 0.4.0 and earlier do not list them. */
  gaps: z.array(backupGapSchema).readonly().exactOptional(),
  /** What else users should know about its claims, such as how long their pods were frozen. */
  notes: z.array(z.string()).readonly().exactOptional(),
  /** Recorded before the backup is written, so that the duty's next holder can recognise the file if it exists. */
  making: madeBackupSchema.exactOptional(),
  /** Set while the last attempt failed. */
  failedAtMs: z.number().exactOptional(),
  why: z.string().exactOptional(),
  /** The peer that made the last attempt. */
  by: z.string(),
});
export type BackupReport = RecordValue<typeof backupReportSchema>;

/** The limits of `backupSchedule` apply to requests only, so that a change to them invalidates no stored schedule. */
const storedSchedule = backupSchedule.extend({
  to: z.string(),
  everySeconds: z.number(),
  keep: z.number(),
  lock: z.object({ publicKey: z.string(), salt: z.string() }),
  setAtMs: z.number(),
  /** Set by the restore of a cluster, until a user sets the schedule again. From format level 6 on. */
  isPaused: z.boolean().optional(),
});
export const scheduleRecord = defineRecord(scheduleKey, storedSchedule);
export const backupReportRecord = defineRecord<BackupReport>(reportKey, backupReportSchema);

type Rhythm = Pick<BackupSchedule, 'everySeconds' | 'atSeconds'>;

/**
 * The number of the backup period that contains a time. Periods begin at the same moments on every peer, whichever peer
 * made the last backup.
 */
const periodOf = ({ everySeconds, atSeconds }: Rhythm, atMs: number): number =>
  Math.floor((atMs / 1_000 - atSeconds) / everySeconds);

/** The time until the next backup is due: 0 if the current period has none yet. */
export function waitMs(
  rhythm: Rhythm,
  report: Pick<BackupReport, 'madeAtMs'> | undefined,
  nowMs: number,
): number {
  const period = periodOf(rhythm, nowMs);
  if (report?.madeAtMs === undefined || periodOf(rhythm, report.madeAtMs) < period) return 0;
  return ((period + 1) * rhythm.everySeconds + rhythm.atSeconds) * 1_000 - nowMs;
}

/** Names sort by age. */
export const fileName = (series: string, atMs: number): string =>
  `${series}-${new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, '')}.backup`;

export const seriesOf = (backup: string): string => backup.slice(0, backup.lastIndexOf('-'));

/** Such as `20261220T031500Z`. */
export const stampOf = (backup: string): string => backup.slice(seriesOf(backup).length + 1, -7);

export const timeOf = (backup: string): number =>
  Date.parse(stampOf(backup).replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'));

/** The backups of a series, the oldest first. Files with other names are ignored. */
export function backupsOf(names: readonly string[], series: string): readonly string[] {
  const isOurs = (name: string): boolean =>
    name.startsWith(`${series}-`) && /^\d{8}T\d{6}Z\.backup$/.test(name.slice(series.length + 1));
  return names.filter(isOurs).sort();
}

/**
 * The schedule is written through the `backupschedules` resource. The leader has already checked that the user may use
 * that resource.
 */
export const backupRule: RecordRule = {
  prefix: PREFIX,
  refuse: ({ key }, { behalf }) => {
    const isSetting = behalf?.type === 'user' && behalf.action.resource === SCHEDULES;
    const isReport = behalf?.type === 'duty' && behalf.duty === BACKUP_DUTY && key === reportKey;
    const isMigration = behalf?.type === 'leader' && key === scheduleKey;
    return isSetting || isReport || isMigration
      ? undefined
      : 'only administrators may set the backup schedule';
  },
};
