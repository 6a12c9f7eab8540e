// What `skein doctor` reports about scheduled backups and their verification. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { BackupFinding, BackupProblem } from '../../objects/health/backup-problem.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { VERIFICATION, verificationOf } from '../../objects/storage/backup-verification.ts';
import { isBackedUp } from './backup-contents.ts';
import { gapRemedy, gapText, isFault, lacksData } from './backup-gaps.ts';
import { backupReportRecord, scheduleRecord, type BackupSchedule } from './backup-schedule.ts';

type Records = Pick<StoreView, 'get'>;
type Objects = Pick<ObjectView, 'get' | 'list'>;

/** How long a late backup or verification may take to succeed before it is reported. */
const GRACE_MS = 3_600_000;
const HOUR_MS = 3_600_000;

const PAUSED: BackupFinding = {
  isFault: true,
  sentence:
    'the backup schedule is paused, because this cluster was restored and its original may still run',
  remedy:
    'if the original is gone, run skein backup schedule --resume --replaces-original; in a rehearsal, skein backup schedule --off',
};

function settingFindings(view: Objects, schedule: BackupSchedule): readonly BackupFinding[] {
  const hasVolumes = view
    .list('PersistentVolumeClaim')
    .filter(isBackedUp)
    .some(({ spec }) => view.get('PersistentVolume', '', spec?.volumeName ?? '') !== undefined);
  if (schedule.volumes === true || !hasVolumes) return [];
  return [
    {
      // Only `false` records that a user has declined them.
      isFault: schedule.volumes === undefined,
      sentence: 'the scheduled backups have no data of claims',
      remedy:
        'skein backup schedule --volumes; if they are saved otherwise, --no-volumes confirms that',
    },
  ];
}

function verificationFindings(view: Objects, nowMs: number): readonly BackupFinding[] {
  return view.list('Namespace').flatMap((namespace) => {
    const last = verificationOf(namespace);
    if (last === undefined) return [];
    const { name } = namespace.metadata;
    const command = `skein backup verify -n ${name}`;
    if (last.failure !== undefined)
      return {
        isFault: true,
        sentence: `the last verification of the backup of ${name} failed: ${last.failure}`,
        remedy: `fix the cause, and repeat your ${command}; to drop the result, skein annotate namespace ${name} ${VERIFICATION}-`,
      };
    const ageMs = nowMs - Date.parse(last.at);
    const isLate = last.everySeconds !== undefined && ageMs > last.everySeconds * 1_000 + GRACE_MS;
    const sentence = `the backup of ${name} was last verified ${Math.floor(ageMs / HOUR_MS)} h ago`;
    return isLate
      ? {
          isFault: true,
          sentence,
          remedy: `check the job that runs ${command}; with --every 0, no further run is expected`,
        }
      : [];
  });
}

export function backupProblemOf(view: Objects, records: Records, nowMs: number): BackupProblem {
  const schedule = scheduleRecord.read(records);
  const verifications = verificationFindings(view, nowMs);
  if (schedule === undefined) return { others: verifications };
  if (schedule.isPaused === true) return { others: [PAUSED, ...verifications] };
  const report = backupReportRecord.read(records);
  const ageMs = nowMs - (report?.madeAtMs ?? schedule.setAtMs);
  const isLate = ageMs > schedule.everySeconds * 1_000 + GRACE_MS;
  const { why, by = '' } = report ?? {};
  return {
    gaps: (report?.gaps ?? []).filter(lacksData).map((gap) => ({
      isFault: isFault(gap),
      sentence: `the last scheduled backup ${gapText(gap)}`,
      remedy: gapRemedy(gap),
    })),
    others: [...settingFindings(view, schedule), ...verifications],
    ...(isLate && { lateHours: Math.floor(ageMs / HOUR_MS) }),
    ...(why !== undefined && { failure: { by, why } }),
  };
}
