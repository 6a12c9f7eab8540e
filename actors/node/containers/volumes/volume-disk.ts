// The port to the disk that holds volumes: turns volume plans into directories, files and mounts.

import type { Result } from '../../../../runtime/index.ts';
import type { VolumeTrash } from '../../../objects/storage/volume-trash.ts';
import type { ClaimPlan } from './claim-plan.ts';
import type { EmptyPlan } from './empty-plan.ts';
import type { HostPathType } from './host-path-type.ts';
import type { BlockArchives, VolumeArchives } from './volume-archives.ts';

/** A file with its content, after tokens were signed. */
export interface WrittenFile {
  readonly path: string;
  readonly content: Uint8Array;
  readonly mode: number;
  readonly user?: number;
  readonly group?: number;
}

/** The user of a pod's processes, if the engine chose one. */
export interface PodUser {
  readonly uid: number;
  readonly gid: number;
}

export interface VolumeLocation {
  readonly podUid: string;
  readonly volume: string;
  /** The pod's fsGroup, which may read the volume and write where the pod may. */
  readonly group?: number | undefined;
}

/** How a claim's directory is used, which decides whether its ownership is changed. */
export interface ClaimAccess {
  readonly group?: number | undefined;
  /**
   * If true, the group of the top directory is trusted to show whether all files below already have the right group.
   */
  readonly trustsRoot: boolean;
  readonly user?: PodUser | undefined;
  /** Whether another pod on this machine is using the claim. */
  readonly isShared: boolean;
  /** Whether a container of the pod has run. Release 0.2.0 kept no record of the claims that it prepared. */
  readonly hasStarted?: boolean;
  /** Whether the driver may have created the volume again since it was prepared, as after a reboot. */
  readonly mayBeRecreated?: boolean;
}

/** The disk space of one volume. */
export interface DirectoryUsage {
  readonly bytes: number;
  readonly inodes: number;
}

/**
 * Every call is idempotent; finished work is not done twice. Returned paths are absolute. Error messages are for users:
 * unavailable (the disk, with its reason), invalid (a path that escapes, a hostPath of another type), not-found,
 * timeout (a hung disk or server, which blocks nothing else).
 */
export interface VolumeDisk {
  readonly makeEmpty: (location: VolumeLocation, plan: EmptyPlan) => Promise<Result<string>>;
  /**
   * Replaces all files at once: readers see either all old ones or all new ones. Writes nothing if nothing has
   * changed.
   */
  readonly writeFiles: (
    location: VolumeLocation,
    files: readonly WrittenFile[],
    isSecret: boolean,
  ) => Promise<Result<string>>;
  readonly checkHostPath: (path: string, type: HostPathType) => Promise<Result<void>>;
  /** Changes the files' group and user, each once per pod, also across restarts of the peer. */
  readonly openClaim: (
    podUid: string,
    plan: ClaimPlan,
    access: ClaimAccess,
  ) => Promise<Result<void>>;
  /** Makes the pod's user the owner of its volumes, and of files that are written there later. */
  readonly giveTo: (podUid: string, user: PodUser) => Promise<Result<void>>;
  /**
   * A path in a volume, which is created as a directory if it is missing. It cannot lead out of the volume, whatever
   * pods do meanwhile. In a generated volume, it keeps its content when the volume's files are replaced.
   */
  readonly subPath: (
    root: string,
    subPath: string,
    mount: { readonly podUid: string; readonly name: string; readonly isGenerated?: boolean },
  ) => Promise<Result<string>>;
  /**
   * Creates the file or directory in a generated volume on which the engine mounts `source`. The engine cannot create
   * it, because it mounts that volume read-only.
   */
  readonly makeMountPoint: (path: string, source: string) => Promise<Result<void>>;
  readonly usage: (podUid: string, volume: string) => Promise<Result<DirectoryUsage>>;
  /** The uids of pods with remaining files. */
  readonly pods: () => Promise<Result<readonly string[]>>;
  readonly remove: (podUid: string) => Promise<Result<void>>;
  /** Creates the directory for a claim's volume, and returns its path. */
  readonly makeClaim: (volume: string) => Promise<Result<string>>;
  /** Moves a directory of `makeClaim` into the trash, unless it is empty. */
  readonly removeClaim: (volume: string) => Promise<Result<void>>;
  /** Makes an entry of the trash the directory of a volume. Errors: not-found, conflict. */
  readonly undeleteClaim: (id: string, volume: string) => Promise<Result<void>>;
  readonly trash: VolumeTrash;
  readonly archives: VolumeArchives;
  /** Undefined except on Linux. */
  readonly blocks?: BlockArchives | undefined;
  /** Removes empty directories except those in `wanted`. */
  readonly removeEmptyClaims: (wanted: ReadonlySet<string>) => Promise<Result<void>>;
  /** The total space for claims on this machine. */
  readonly claimCapacityBytes: () => Promise<number>;
  /** Removes files in memory that no pod needs. */
  readonly close: () => Promise<void>;
}
