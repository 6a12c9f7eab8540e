// Reads the kernel's iSCSI sessions and their devices from sysfs. This never blocks on a target.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const SESSIONS = '/sys/class/iscsi_session';

export interface Session {
  readonly number: number;
  /** Whether the target answers. */
  readonly isAlive: boolean;
  /** The sysfs file that triggers a scan for a LUN. */
  readonly scan: string;
  /** Names such as `sda`. */
  readonly devices: readonly string[];
}

/** Sessions and devices can disappear at any moment. */
function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (['ENOENT', 'ENODEV', 'ENOTDIR'].includes(code)) return undefined;
    throw error;
  }
}

const list = (path: string): readonly string[] => unlessGone(() => readdirSync(path)) ?? [];

const read = (path: string): string => unlessGone(() => readFileSync(path, 'latin1').trim()) ?? '';

/** The sessions of one interface, oldest first. */
export const sessionsOf = (name: string): readonly Session[] =>
  list(SESSIONS)
    .filter((session) => read(join(SESSIONS, session, 'ifacename')) === name)
    .map((session) => {
      const device = join(SESSIONS, session, 'device');
      // The path is not built with `join`, which would resolve `..` before the symlink is followed.
      const [host = ''] = list(`${device}/../scsi_host`);
      const units = list(device)
        .filter((one) => one.startsWith('target'))
        .flatMap((target) => list(join(device, target)).map((unit) => join(device, target, unit)));
      return {
        number: Number(session.replace('session', '')),
        isAlive: read(join(SESSIONS, session, 'state')) === 'LOGGED_IN',
        scan: `/sys/class/scsi_host/${host}/scan`,
        devices: units.flatMap((unit) => list(join(unit, 'block'))),
      };
    })
    .toSorted((a, b) => a.number - b.number);

/** The multipath device that combines several paths to one disk, and its multipath name. */
export function multipathOf(
  devices: readonly string[],
): { readonly device: string; readonly name: string } | undefined {
  const device = devices
    .flatMap((device) => list(`/sys/block/${device}/holders`))
    .find((holder) => read(`/sys/block/${holder}/dm/uuid`).startsWith('mpath-'));
  return device === undefined ? undefined : { device, name: read(`/sys/block/${device}/dm/name`) };
}

/** The disks to which any peer of this machine has sessions. Their interfaces are named `skein-ID`. */
export const connectedDisks = (): readonly { readonly id: string; readonly target: string }[] =>
  list(SESSIONS).flatMap((session) => {
    const id = /^skein-(.+)$/.exec(read(join(SESSIONS, session, 'ifacename')))?.[1];
    return id === undefined ? [] : [{ id, target: read(join(SESSIONS, session, 'targetname')) }];
  });
