// The port to disks of iSCSI targets, which the kernel of this machine reaches.

import type { Result } from '../../../../runtime/index.ts';

/** A name and its password. */
export interface Chap {
  readonly user: string;
  readonly password: string;
}

export interface IscsiDisk {
  /** Names the sessions of this disk, which no other disk shares. */
  readonly id: string;
  readonly target: string;
  readonly lun: number;
  /** `HOST:PORT` of each way to the target. */
  readonly portals: readonly string[];
  /** The interface of open-iscsi whose settings the sessions have. */
  readonly like: string;
  /** What this machine calls itself, if not as it usually does. */
  readonly initiator?: string;
  /** How this machine proves itself, and how the target does. */
  readonly own?: Chap;
  readonly theirs?: Chap;
  readonly isReadOnly: boolean;
}

/** All may be repeated, and end by themselves even if a target never answers. */
export interface IscsiDisks {
  /** Returns the device. One portal that answers is enough. Errors: unsupported (what this machine lacks), unavailable. */
  readonly connect: (disk: IscsiDisk) => Promise<Result<string>>;
  /** Returns the type of the device's file system. An empty one gets a file system of the type `forEmpty`, if there is one. */
  readonly fileSystem: (device: string, forEmpty: string | undefined) => Promise<Result<string>>;
  /** Once this has succeeded, nothing that this machine still has in memory reaches the disk. */
  readonly disconnect: (disk: Pick<IscsiDisk, 'id' | 'target'>) => Promise<Result<void>>;
}
