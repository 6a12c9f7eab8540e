// The duty that makes scheduled backups, on one peer that holds the cluster's keys.
//
//   waiting --period without a backup--> making --complete, with its volumes--> older ones removed --> waiting
//      ^                                   '--failed--> recorded for `skein doctor`, retried soon --'
//
// A backup's name is recorded before the file is written. If this peer dies before it reports completion, the next
// holder finds the file. The duty waits only for the destination, so an unreachable destination harms nothing else.

import type { KeyValue, Store, TransactionResult } from '../../../consensus/index.ts';
import type { Actor, Clock, Context, Result } from '../../../runtime/index.ts';
import { asSkeinError, failed, ok, SkeinError } from '../../../runtime/index.ts';
import type { Objects, ObjectWrite } from '../../objects/objects.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import type { DutyDefinition, DutyLock } from '../duties/duty.ts';
import { WORK_SUPERVISION, lockCompare, workName } from '../duties/duty.ts';
import { removeOutdated } from './backup-chains.ts';
import type { BackupLabel } from './backup-file.ts';
import type { BackupLock } from './backup-key.ts';
import type {
  BackupDestination,
  BucketAccess,
  OpenBackupDestination,
} from './backup-destination.ts';
import {
  BACKUP_DUTY,
  clusterOf,
  fileName,
  reportIn,
  reportKey,
  scheduleIn,
  scheduleKey,
  waitMs,
  watchSchedule,
} from './backup-schedule.ts';
import type { BackupReport, BackupSchedule, MadeBackup } from './backup-schedule.ts';
import { saveVolumes, type ReadClaim, type SnapshotReader } from './volume-backups.ts';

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
  /** The name of this peer. */
  readonly name: string;
}

interface BackupArguments extends BackupWork {
  readonly store: Store;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly dutyLock: DutyLock;
}

interface Attempt {
  readonly schedule: KeyValue;
  readonly outcome: Result<MadeBackup>;
}

type BackupMessage =
  | { readonly type: 'reconcile' }
  /** The schedule has changed, so a backup that failed before may succeed now. */
  | { readonly type: 'changed' }
  | ({ readonly type: 'done' } & Attempt);

interface BackupState extends BackupArguments {
  readonly isBusy: boolean;
  /** The number of consecutive failures. */
  readonly failures: number;
  /** After a failure, the earliest time for the next attempt. */
  readonly restsUntilMs: number;
  readonly stop: () => void;
}

const BEHALF = { type: 'duty', duty: BACKUP_DUTY } as const;
const CHECK: BackupMessage = { type: 'reconcile' };

function checkSchedule(state: BackupState, ctx: Context<BackupMessage>): BackupState {
  const { view } = state.store;
  const schedule = scheduleIn(view);
  const kv = view.get(scheduleKey);
  if (state.isBusy || schedule === undefined || kv === undefined) return state;
  const restMs = state.restsUntilMs - ctx.clock.monotonicMs();
  const leftMs = Math.max(restMs, waitMs(schedule, reportIn(view), ctx.clock.wallMs()));
  if (leftMs > 0) {
    ctx.after('reconcile', Math.min(leftMs, CHECK_INTERVAL_MS), CHECK);
    return state;
  }
  ctx.run(
    (signal) => makeBackup(state, kv, schedule, { clock: ctx.clock, signal }),
    (outcome) => ({ type: 'done', schedule: kv, outcome }),
  );
  return { ...state, isBusy: true };
}

/** Writes a report, provided that its schedule is still current: it would be meaningless for another schedule. */
function writeReport(
  { store, dutyLock }: BackupArguments,
  schedule: KeyValue,
  report: BackupReport,
): Promise<Result<TransactionResult>> {
  const same = { target: 'mod', key: scheduleKey, is: '=', to: schedule.modRevision } as const;
  const put = { type: 'put', key: reportKey, value: JSON.stringify(report) } as const;
  const transaction = { compare: [lockCompare(dutyLock), same], success: [put] };
  return store.transact(transaction, inNameOf(BEHALF));
}

async function makeBackup(
  work: BackupArguments,
  kv: KeyValue,
  schedule: BackupSchedule,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<Result<MadeBackup>> {
  const { open, objects, store, dutyLock, readClaim, snapshotsOf } = work;
  try {
    const destination = open(schedule.to, accessIn(objects, schedule.secret), signal);
    const begun = reportIn(store.view)?.making;
    const isWritten = begun !== undefined && (await destination.list()).includes(begun.name);
    if (isWritten && begun.label === undefined) return ok(begun);
    // Ignore errors: some buckets forbid this cleanup, and skipping it only wastes space.
    if (begun !== undefined) await destination.clear(begun.name).catch(() => undefined);
    // A backup with missing volumes is resumed until the next backup is due.
    const isResumed = isWritten && waitMs(schedule, { madeAtMs: begun.atMs }, clock.wallMs()) > 0;
    const made = isResumed ? ok(begun) : await writeState(work, kv, schedule, destination);
    if (!made.ok) return made;
    const { name, label } = made.value;
    if (label !== undefined) {
      const also = { compare: [lockCompare(dutyLock)], success: [] };
      const write = (one: ObjectWrite) => objects.write([one], also, BEHALF);
      const { view } = objects;
      await saveVolumes({
        name,
        label,
        schedule,
        destination,
        view,
        readClaim,
        snapshotsOf,
        write,
        signal,
      });
    }
    await removeOutdated(destination, clusterOf(name), schedule.keep);
    return made;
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
  const making = { name: fileName(label.cluster, atMs), atMs, ...(volumes === true && { label }) };
  const noted = await writeReport(work, kv, {
    ...reportIn(work.store.view),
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

function done(
  state: BackupState,
  { schedule, outcome }: Attempt,
  ctx: Context<BackupMessage>,
): BackupState {
  const { store, name: by } = state;
  const failedAtMs = ctx.clock.wallMs();
  const report: BackupReport = outcome.ok
    ? { madeAtMs: outcome.value.atMs, name: outcome.value.name, by }
    : { ...reportIn(store.view), failedAtMs, why: outcome.error.message, by };
  ctx.run(
    () => writeReport(state, schedule, report),
    () => CHECK,
  );
  if (outcome.ok) {
    ctx.log.info('backup completed', { name: outcome.value.name });
    return { ...state, isBusy: false, failures: 0 };
  }
  ctx.log.warn('backup failed; retrying', { why: outcome.error.message });
  const restMs = Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** state.failures);
  const restsUntilMs = ctx.clock.monotonicMs() + restMs;
  return { ...state, isBusy: false, failures: state.failures + 1, restsUntilMs };
}

const backupActor: Actor<BackupMessage, BackupState, BackupArguments> = {
  start: (args, ctx) => {
    const stop = watchSchedule(args.store, () => ctx.self.tell({ type: 'changed' }));
    ctx.self.tell(CHECK);
    return { ...args, isBusy: false, failures: 0, restsUntilMs: -Infinity, stop };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'done') return done(state, message, ctx);
    // Another peer takes over the duty, or it is no longer needed.
    const isNeeded = scheduleIn(state.store.view) !== undefined && state.isFit();
    if (!isNeeded && !state.isBusy) ctx.stop(ctx.self);
    if (message.type === 'reconcile') return checkSchedule(state, ctx);
    return checkSchedule({ ...state, failures: 0, restsUntilMs: -Infinity }, ctx);
  },
  stopped: ({ stop }) => stop(),
};

export const backupDuty = (
  store: Store,
  objects: BackupArguments['objects'],
  work: BackupWork,
): DutyDefinition => ({
  name: BACKUP_DUTY,
  // The duty creates pods to mount the claims that no other pod has mounted.
  writes: { Pod: ['create', 'delete'] },
  need: {
    exists: () => scheduleIn(store.view) !== undefined && work.isFit(),
    watch: (changed) => {
      const stops = [watchSchedule(store, changed), store.onStatus(changed)];
      return () => stops.forEach((stop) => stop());
    },
  },
  spawn: (spawn, dutyLock) =>
    spawn(
      workName(BACKUP_DUTY, dutyLock),
      backupActor,
      { ...work, store, objects, dutyLock },
      WORK_SUPERVISION,
    ),
});
