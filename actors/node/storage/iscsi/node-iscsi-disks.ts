// Adapter: attaches iSCSI disks with the kernel and open-iscsi. Each disk has its own sessions, one per portal.
//
// Every access to a target or a device runs in a child process with a timeout, so a dead target cannot block the peer.

import { setTimeout as delay } from 'node:timers/promises';
import { asSkeinError, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import type { Logger, Result } from '../../../../runtime/index.ts';
import type { IscsiDisk, IscsiDisks } from './iscsi-disk.ts';
import {
  doneIfGone,
  interfaceOf,
  recordArguments,
  removeRecords,
  writeRecords,
} from './iscsi-records.ts';
import { multipathOf, sessionsOf, type Session } from './iscsi-sessions.ts';
import { runSystemTool } from '../../containers/volumes/disk/system-tool.ts';
import { refusalOf } from '../../containers/volumes/disk/volume-programs.ts';

const LOGIN_TIMEOUT_MS = 25_000;
const DEVICE_TIMEOUT_MS = 15_000;

const within = (program: string, ...args: readonly string[]): Promise<Result<string>> =>
  runSystemTool(DEVICE_TIMEOUT_MS, program, args);

const devicesOf = (sessions: readonly Session[]): readonly string[] =>
  sessions.flatMap(({ devices }) => devices);

const asResult = <T>(done: Promise<Result<T>>): Promise<Result<T>> =>
  done.catch((error: unknown) => failed(asSkeinError(error)));

export const createNodeIscsiDisks = (log: Logger): IscsiDisks => ({
  connect: (disk) => asResult(connect(disk, log)),
  disconnect: (disk) => asResult(disconnect(disk, log)),
});

async function connect(disk: IscsiDisk, log: Logger): Promise<Result<string>> {
  const refused = refusalOf('iscsi');
  if (refused !== undefined) return failed(new SkeinError('unsupported', refused));
  // Failure is ignored: the modules may be built in, and if they are missing the next steps fail.
  for (const module of ['iscsi_tcp', 'sd_mod']) await within('modprobe', module);
  const sessions = (): readonly Session[] => sessionsOf(interfaceOf(disk));
  if (sessions().length === 0) {
    const done = await logIn(disk, log);
    if (!done.ok) return done;
  }
  const scans = await Promise.all(
    sessions()
      .filter(({ devices }) => devices.length === 0)
      .map(({ scan }) => within('sh', '-c', 'echo "0 0 $1" > "$2"', 'sh', String(disk.lun), scan)),
  );
  const paths = await untilFound(sessions);
  const [first] = paths;
  if (first === undefined) {
    const unasked = scans.find((scan) => !scan.ok);
    if (unasked !== undefined) return unasked;
    const why = `target ${disk.target} exposes no disk with lun ${disk.lun} to this machine: check the number and the target's ACLs`;
    return failed(new SkeinError('not-found', why));
  }
  // multipathd would act too late: a device that is already mounted is not added to a multipath device.
  if (paths.length > 1 && multipathOf(paths) === undefined) {
    for (const pathDevice of paths) await within('multipath', `/dev/${pathDevice}`);
  }
  const device = `/dev/${multipathOf(paths)?.device ?? first}`;
  // Even a read-only mount may write to the device.
  const guarded = disk.isReadOnly ? await within('blockdev', '--setro', device) : ok('');
  return guarded.ok ? ok(device) : guarded;
}

async function logIn(disk: IscsiDisk, log: Logger): Promise<Result<unknown>> {
  const written = await writeRecords(disk);
  if (!written.ok) return written;
  const errors = await Promise.all(
    disk.portals.map(async (portal) => {
      const args = [...recordArguments(disk), `--portal=${portal}`, '--login'];
      const done = await runSystemTool(LOGIN_TIMEOUT_MS, 'iscsiadm', args);
      return done.ok ? [] : [`${portal}: ${reasonIn(done.error.message)}`];
    }),
  );
  const why = errors.flat().join('; ');
  if (errors.every(({ length }) => length > 0)) {
    return failed(new SkeinError('unavailable', `cannot log in to ${disk.target} at ${why}`));
  }
  if (why !== '')
    log.warn('an iSCSI disk is reachable through only some of its portals', {
      target: disk.target,
      why,
    });
  return ok(undefined);
}

/** Extracts the reason from the verbose output of iscsiadm. */
function reasonIn(output: string): string {
  if (/iscsid|iSCSI daemon/.test(output))
    return 'iscsid is not running: systemctl enable --now iscsid';
  return /reported error \(\d+ - ([^)]+)\)/.exec(output)?.[1] ?? output;
}

const POLLS_LIMIT = 50;
const POLL_INTERVAL_MS = 100;

/** The kernel creates a disk's block device a moment after it has discovered the disk. */
async function untilFound(sessions: () => readonly Session[]): Promise<readonly string[]> {
  for (let left = POLLS_LIMIT; left > 0; left--) {
    if (sessions().every(({ devices }) => devices.length > 0)) break;
    await delay(POLL_INTERVAL_MS);
  }
  return devicesOf(sessions());
}

async function disconnect(
  disk: Pick<IscsiDisk, 'id' | 'target'>,
  log: Logger,
): Promise<Result<void>> {
  const sessions = (): readonly Session[] => sessionsOf(interfaceOf(disk));
  const devices = devicesOf(sessions());
  const joined = multipathOf(devices);
  const device = joined?.device ?? devices[0];
  if (device !== undefined) {
    const flushed = await within('blockdev', '--flushbufs', `/dev/${device}`);
    // A slow target must get all pending writes. A target that is gone would keep the volume here forever.
    const isSlow = !flushed.ok && flushed.error.code === 'timeout';
    if (isSlow && sessions().some(({ isAlive }) => isAlive)) return flushed;
    if (!flushed.ok)
      log.warn('failed to flush an iSCSI disk before logout; its last writes may be lost', {
        target: disk.target,
      });
  }
  // If this fails, the multipath device loses all its paths in the next step.
  if (joined !== undefined) await within('multipath', '-f', joined.name);
  const ended = await Promise.all(
    sessions().map(async ({ number }) => {
      const args = ['--mode=session', `--sid=${number}`, '--logout'];
      return doneIfGone(await runSystemTool(LOGIN_TIMEOUT_MS, 'iscsiadm', args));
    }),
  );
  if (sessions().length > 0) {
    const why = ended.find((one) => !one.ok)?.error.message ?? 'the kernel still has a session';
    return failed(new SkeinError('unavailable', `cannot log out of ${disk.target}: ${why}`));
  }
  if (refusalOf('iscsi') !== undefined) return ok(undefined);
  const removed = await removeRecords(disk);
  return removed.ok ? ok(undefined) : removed;
}
