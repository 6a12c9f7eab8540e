// What `skein doctor` reports about scheduled backups and their verification. Pure.

import { hasLevelFeature, type StoreView } from '../../../consensus/index.ts';
import type { BackupFinding, BackupProblem } from '../../objects/health/backup-problem.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { VERIFICATION, verificationOf } from '../../objects/storage/backup-verification.ts';
import { isGeoVolume } from '../../objects/storage/geo-volumes.ts';
import { isBackedUp } from './backup-contents.ts';
import { gapRemedy, gapText, isFault, lacksData } from './backup-gaps.ts';
import { backupReportRecord, scheduleRecord, type BackupSchedule } from './backup-schedule.ts';

type Records = Pick<StoreView, 'get'>;
type Objects = Pick<ObjectView, 'get' | 'list'>;

/** How long a late backup or verification may take to succeed before it is reported. */
const GRACE_MS = 3_600_000;
const HOUR_MS = 3_600_000;

function settingFindings(
  view: Objects,
  records: Records,
  schedule: BackupSchedule,
): readonly BackupFinding[] {
  const volumes = view
    .list('PersistentVolumeClaim')
    .filter(isBackedUp)
    .flatMap(({ spec }) => view.get('PersistentVolume', '', spec?.volumeName ?? '') ?? []);
  const repeat = 'repeat your `skein backup schedule` command with';
  if (schedule.volumes !== true) {
    const sentence = 'the scheduled backups have no data of claims';
    return volumes.length === 0
      ? []
      : [{ isFault: false, sentence, remedy: `${repeat} --volumes and --passphrase-file` }];
  }
  const isOutdated =
    schedule.maxPauseSeconds === undefined && hasLevelFeature(records, 'block-backups');
  if (!isOutdated || volumes.every(isGeoVolume)) return [];
  const sentence = `the scheduled backups store all files again each time${schedule.freeze === true ? '' : ', and do not freeze a database that writes meanwhile'}`;
  return [
    {
      isFault: false,
      sentence,
      remedy: `${repeat} --passphrase-file: a new schedule is consistent and incremental`,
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
    others: [...settingFindings(view, records, schedule), ...verifications],
    ...(isLate && { lateHours: Math.floor(ageMs / HOUR_MS) }),
    ...(why !== undefined && { failure: { by, why } }),
  };
}
