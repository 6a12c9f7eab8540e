// The duty that makes scheduled backups, on one peer that holds the cluster's keys.
//
//   waiting --period without a backup--> making --finished, with its volumes--> older ones removed --> waiting
//      ^                                   '--failed--> recorded for `skein doctor`, retried soon --'
//
// A backup's name is recorded before the file is written. If this peer dies before it reports completion, the next
// holder finds the file. The duty waits only for the destination, so an unreachable destination harms nothing else.

import {
  atRevision,
  type KeyValue,
  type Store,
  type TransactionResult,
} from '../../../consensus/index.ts';
import type { Clock, LoopDefinition, Result, StepContext } from '../../../runtime/index.ts';
import { asSkeinError, failed, ok, SkeinError, unwrap } from '../../../runtime/index.ts';
import type { Objects, ObjectWrite } from '../../objects/objects.ts';
import { qualifiedName } from '../../kinds/meta/meta.ts';
import { absentClaims, otherZoneOf } from '../../objects/storage/remote-claims.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { DutyDefinition, DutyLock } from '../duties/duty.ts';
import { lockCompare, loopWork } from '../duties/duty.ts';
import { removeOutdated, scheduleMarker, siblingBackups } from './backup-chains.ts';
import { backedUpImages, isBackedUp } from './backup-contents.ts';
import type { ReadBlob } from './image-backups.ts';
import type { BackupLabel } from './backup-file.ts';
import { withExpected, type BackupGap } from './backup-gaps.ts';
import { lastGoodCopy } from './backup-retention.ts';
import type { BackupLock } from './backup-key.ts';
import type {
  BackupDestination,
  BucketAccess,
  OpenBackupDestination,
} from './backup-destination.ts';
import {
  BACKUP_DUTY,
  backupReportRecord,
  fileName,
  scheduleKey,
  scheduleRecord,
  timeOf,
  waitMs,
} from './backup-schedule.ts';
import type { BackupReport, BackupSchedule, MadeBackup } from './backup-schedule.ts';
import { seriesNameOf } from './backup-series.ts';
import {
  fileNameOf,
  saveVolumes,
  type ReadClaim,
  type SavedVolumes,
  type SnapshotReader,
  type ZonedClaim,
} from './volume-backups.ts';

/** The delay before a failed backup is retried. It doubles each time. */
const RETRY_MS = 5_000;
const RETRY_LIMIT_MS = 300_000;
/** Timers are capped, since the wall clock may be changed meanwhile. */
const CHECK_INTERVAL_MS = 600_000;

export interface BackupWork {
  /** Whether this peer holds the cluster's keys, which a backup must include. */
  readonly isFit: () => boolean;
  readonly take: (
    lock: BackupLock,
  ) => Promise<Result<{ readonly label: BackupLabel; readonly bytes: AsyncIterable<Uint8Array> }>>;
  readonly open: OpenBackupDestination;
  readonly readClaim: ReadClaim;
  readonly snapshotsOf: SnapshotReader;
  readonly readBlob: ReadBlob;
  readonly newStreamId: () => string;
  /** The name of this peer. */
  readonly name: string;
}

interface BackupArguments extends BackupWork {
  readonly store: Store;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly dutyLock: DutyLock;
}

const BEHALF = { type: 'duty', duty: BACKUP_DUTY } as const;

/** Writes a report, provided that its schedule is still current: it would be meaningless for another schedule. */
function writeReport(
  { store, dutyLock }: BackupArguments,
  schedule: KeyValue,
  report: BackupReport,
): Promise<Result<TransactionResult>> {
  const same = atRevision(scheduleKey, schedule.modRevision);
  const put = backupReportRecord.put(report);
  const transaction = { compare: [lockCompare(dutyLock), same], success: [put] };
  return store.transact(transaction, inNameOf(BEHALF));
}

type FinishedBackup = MadeBackup & Partial<SavedVolumes>;

const claimsOf = ({ objects: { view }, store }: BackupArguments): readonly ZonedClaim[] =>
  [...view.list('PersistentVolumeClaim'), ...absentClaims(view, store.view, '')]
    .filter(isBackedUp)
    .map((claim) => ({ claim, otherZone: otherZoneOf(view, store.view, claim) }));

/** Saves the volumes, if the backup has any, and removes older backups. Throws if a claim failed. */
async function finishBackup(
  work: BackupArguments,
  schedule: BackupSchedule,
  destination: BackupDestination,
  { name, label }: MadeBackup,
  signal: AbortSignal,
): Promise<SavedVolumes> {
  const { objects, store, dutyLock } = work;
  const also = { compare: [lockCompare(dutyLock)], success: [] };
  const write = (one: ObjectWrite) => objects.write([one], also, BEHALF);
  const claims = claimsOf(work);
  const files = new Map(claims.map(({ claim }) => [qualifiedName(claim), fileNameOf(claim)]));
  const images = backedUpImages(objects.view, store.view);
  const volumes = { ...work, name, schedule, destination, claims, images, write, signal };
  const saved: Result<SavedVolumes> =
    label === undefined
      ? ok({ gaps: [], notes: [] })
      : await saveVolumes({ ...volumes, label }).then(ok, (error: unknown) =>
          failed(asSkeinError(error)),
        );
  signal.throwIfAborted();
  // Also after a failure, or a claim that keeps failing would let the others fill the destination.
  const retention = { keep: schedule.keep, claims: new Set(files.values()), latest: name };
  const left = await removeOutdated(destination, retention).catch((error: unknown) => {
    throw saved.ok ? error : saved.error;
  });
  const { gaps, notes } = unwrap(saved);
  const siblings =
    label !== undefined && gaps.some(({ isCovered }) => isCovered)
      ? await siblingBackups(destination, name, scheduleMarker(schedule, label))
      : [];
  const all = [...left, ...siblings].sort((a, b) => timeOf(a.name) - timeOf(b.name));
  const withLastGood = (gap: BackupGap): BackupGap => {
    const lastGood = lastGoodCopy(gap.isCovered === true ? all : left, files.get(gap.claim)!);
    return { ...gap, ...(lastGood !== undefined && { lastGood }) };
  };
  return { gaps: gaps.map(withLastGood), notes };
}

async function makeBackup(
  work: BackupArguments,
  kv: KeyValue,
  schedule: BackupSchedule,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<Result<FinishedBackup>> {
  const { open, objects, store } = work;
  try {
    const destination = open(schedule.to, accessIn(objects, schedule.secret), signal);
    const begun = backupReportRecord.read(store.view)?.making;
    const isWritten = begun !== undefined && (await destination.list()).includes(begun.name);
    if (isWritten && begun.label === undefined) return ok(begun);
    // Ignore errors: some buckets forbid this cleanup, and skipping it only wastes space.
    if (begun !== undefined) await destination.clear(begun.name).catch(() => undefined);
    // A backup with missing volumes is resumed until the next backup is due.
    const isResumed = isWritten && waitMs(schedule, { madeAtMs: begun.atMs }, clock.wallMs()) > 0;
    const made = isResumed ? ok(begun) : await writeState(work, kv, schedule, destination);
    if (!made.ok) return made;
    return ok({
      ...made.value,
      ...(await finishBackup(work, schedule, destination, made.value, signal)),
    });
  } catch (error) {
    return failed(asSkeinError(error));
  }
}

async function writeState(
  work: BackupArguments,
  kv: KeyValue,
  { lock, volumes }: BackupSchedule,
  destination: BackupDestination,
): Promise<Result<MadeBackup>> {
  const taken = await work.take(lock);
  if (!taken.ok) return taken;
  const { label, bytes } = taken.value;
  const atMs = Date.parse(label.createdAt);
  const making = {
    name: fileName(seriesNameOf(label), atMs),
    atMs,
    ...(volumes === true && { label }),
  };
  const noted = await writeReport(work, kv, {
    ...backupReportRecord.read(work.store.view),
    making,
    by: work.name,
  });
  if (!noted.ok) return noted;
  if (!noted.value.succeeded) return failed(overtaken());
  await destination.write(making.name, bytes);
  return ok(making);
}

const overtaken = (): SkeinError =>
  new SkeinError(
    'conflict',
    'the backup schedule has changed, or another peer now makes the backups',
  );

function accessIn({ view }: BackupArguments['objects'], secret: string | undefined): BucketAccess {
  if (secret === undefined) return {};
  const [namespace = '', name = ''] = secret.split('/');
  const found = view.get('Secret', namespace, name);
  if (found === undefined) throw new Error(`Secret ${secret} not found`);
  const texts = Object.entries(found.data ?? {}).map(([key, value]) => [
    key,
    Buffer.from(value, 'base64').toString().trim(),
  ]);
  return Object.fromEntries(texts) as BucketAccess;
}

async function reportOutcome(
  args: BackupArguments,
  schedule: KeyValue,
  made: Result<FinishedBackup>,
  { clock, log }: StepContext,
): Promise<void> {
  const { store, name: by } = args;
  if (made.ok)
    log.info('backup completed', { name: made.value.name, gaps: made.value.gaps?.length ?? 0 });
  else log.warn('backup failed; retrying', { why: made.error.message });
  const last = backupReportRecord.read(store.view);
  const earlierGaps = last?.madeAtMs === undefined ? undefined : (last.gaps ?? []);
  const gaps = withExpected(made.ok ? (made.value.gaps ?? []) : [], earlierGaps);
  const notes = (made.ok && made.value.notes) || [];
  const report: BackupReport = made.ok
    ? {
        madeAtMs: made.value.atMs,
        name: made.value.name,
        ...(gaps.length > 0 && { gaps }),
        ...(notes.length > 0 && { notes }),
        by,
      }
    : {
        ...last,
        failedAtMs: clock.wallMs(),
        why: made.error.message,
        by,
      };
  await writeReport(args, schedule, report);
}

function isActive({ view }: Store): boolean {
  const schedule = scheduleRecord.read(view);
  return schedule !== undefined && schedule.isPaused !== true;
}

function backupLoop(args: BackupArguments): LoopDefinition {
  const { store } = args;
  /** The consecutive failures under one revision of the schedule. With another schedule, a backup may succeed at once. */
  let failure:
    | { readonly revision: number; readonly count: number; readonly retryAtMs: number }
    | undefined;
  return {
    watch: ({ wake }) => [scheduleRecord.watch(store, wake)],
    step: async (ctx) => {
      const { clock } = ctx;
      const kv = store.view.get(scheduleKey);
      if (kv === undefined || !isActive(store) || !args.isFit()) {
        // Another peer takes over the duty, or it is no longer needed.
        ctx.stop();
        return undefined;
      }
      if (failure?.revision !== kv.modRevision) failure = undefined;
      const schedule = scheduleRecord.decode(kv);
      const leftMs = Math.max(
        failure === undefined ? 0 : failure.retryAtMs - clock.monotonicMs(),
        waitMs(schedule, backupReportRecord.read(store.view), clock.wallMs()),
      );
      if (leftMs > 0) return Math.min(leftMs, CHECK_INTERVAL_MS);
      const made = await makeBackup(args, kv, schedule, ctx);
      if (ctx.signal.aborted) return undefined;
      await reportOutcome(args, kv, made, ctx);
      const { count = 0 } = failure ?? {};
      const retryAtMs = clock.monotonicMs() + Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** count);
      failure = made.ok ? undefined : { revision: kv.modRevision, count: count + 1, retryAtMs };
      return 0;
    },
  };
}

export const backupDuty = (
  store: Store,
  objects: BackupArguments['objects'],
  work: BackupWork,
): DutyDefinition => ({
  name: BACKUP_DUTY,
  // The duty creates pods to mount the claims that no other pod has mounted.
  writes: { Pod: ['create', 'delete'] },
  need: {
    exists: () => isActive(store) && work.isFit(),
    watch: (changed) => {
      const stops = [scheduleRecord.watch(store, changed), store.onStatus(changed)];
      return () => stops.forEach((stop) => stop());
    },
  },
  spawn: loopWork(BACKUP_DUTY, (dutyLock) => backupLoop({ ...work, store, objects, dutyLock })),
});
