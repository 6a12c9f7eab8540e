// Parses the state of DRBD 8.4 devices from /proc/drbd. Pure.

import { z } from 'zod';

const role = z.enum(['Primary', 'Secondary', 'Unknown']);

const schema = z.object({
  /** StandAlone, WFConnection, Connected, SyncSource, SyncTarget and others. */
  connection: z.string(),
  role,
  otherRole: role,
  /** UpToDate, Consistent, Outdated, Inconsistent, Failed, Diskless and others. */
  disk: z.string(),
  otherDisk: z.string(),
  /** Whether I/O is suspended, waiting for a fencing decision. */
  isFrozen: z.boolean(),
});

export type Device = Readonly<z.infer<typeof schema>>;

const LINE = /^ *(\d+): cs:(\w+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) . (\S)/;

/** By minor number. Unconfigured devices are left out. */
export function parseDevices(text: string): ReadonlyMap<number, Device> {
  const devices = new Map<number, Device>();
  for (const line of text.split('\n')) {
    const [, number, connection, own, otherRole, disk, otherDisk, flag] = LINE.exec(line) ?? [];
    const parsed = { connection, role: own, otherRole, disk, otherDisk, isFrozen: flag === 's' };
    const device = schema.safeParse(parsed).data;
    if (device !== undefined) devices.set(Number(number), device);
  }
  return devices;
}

/** The version of the kernel's module; undefined if it is not loaded. */
export const moduleVersion = (text: string): string | undefined =>
  /^version: (\S+)/.exec(text)?.[1];
