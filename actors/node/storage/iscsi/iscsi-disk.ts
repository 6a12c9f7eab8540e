// The port for iSCSI disks, which this machine's kernel attaches.

import type { Result } from '../../../../runtime/index.ts';

/** CHAP credentials. */
export interface Chap {
  readonly user: string;
  readonly password: string;
}

export interface IscsiDisk {
  /** The name for this disk's iSCSI sessions, which no other disk shares. */
  readonly id: string;
  readonly target: string;
  readonly lun: number;
  /** `HOST:PORT` of each portal of the target. */
  readonly portals: readonly string[];
  /** The open-iscsi interface from which the sessions take their settings. */
  readonly like: string;
  /** The initiator name, if it differs from the machine's default. */
  readonly initiator?: string;
  /** The CHAP credentials of this machine and of the target. */
  readonly own?: Chap;
  readonly theirs?: Chap;
  readonly isReadOnly: boolean;
}

/** All calls are idempotent, and time out if a target never answers. */
export interface IscsiDisks {
  /** Returns the device. One portal that answers is enough. Errors: unsupported (what this machine lacks), unavailable. */
  readonly connect: (disk: IscsiDisk) => Promise<Result<string>>;

  /**
   * Logs out of the target. Once this has succeeded, no write that this machine still has in memory can reach the disk.
   */
  readonly disconnect: (disk: Pick<IscsiDisk, 'id' | 'target'>) => Promise<Result<void>>;
}
