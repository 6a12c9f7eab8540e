// The port to volumes that a machine must bring before its first pod uses them, and take away after the last one.
//
//   first pod --> bring --> open, for each pod ... close, for each pod --> take away

import type { PersistentVolumeSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** A volume of a pod, with what the zone says of it at this moment. */
export interface AskedVolume {
  readonly pod: Stored<'Pod'>;
  /** Its name in the pod. */
  readonly name: string;
  /** Has the field that says what it is, such as `nfs` or `csi`. */
  readonly source: Readonly<Volume> | Readonly<PersistentVolumeSpec>;
  /** Both are absent if the pod itself says what the volume is. */
  readonly volume?: Stored<'PersistentVolume'>;
  readonly claim?: Stored<'PersistentVolumeClaim'>;
  /** Whether the pod wants to read only. */
  readonly isReadOnly: boolean;
}

/**
 * What is written down before a volume is brought. It is enough to take the volume away, even if all objects have gone
 * and the machine has started anew. It lies in a file, so it has no secrets.
 */
export interface BroughtVolume {
  /** Pods with the same id share what was brought. It fits into a file name. */
  readonly id: string;
  /**
   * If they differ from those of an earlier pod, then what is here is of no use any more. It is taken away before the
   * volume is brought anew, and that waits for the earlier pods.
   */
  readonly details: Readonly<Record<string, string>>;
}

/** The pod that a volume is opened for, and its name there. */
export interface VolumeUser {
  readonly podUid: string;
  readonly name: string;
}

export interface BroughtPlace {
  /** The full path of a directory, or of a block device. */
  readonly path: string;
  readonly isDevice?: boolean;
  /** Whether only pods of this machine use the files, which are given to the pod's user and group then. */
  readonly isOwned: boolean;
  /** Whether the pod's `fsGroup` gets the files nevertheless. */
  readonly takesGroup?: boolean;
  /** Whether `refresh` is called each minute. */
  readonly isRenewed?: boolean;
}

/**
 * One kind of volumes. For each volume, one call is under way at a time. Calls are repeated after a failure and after
 * each start of the peer, so what was done already is no error. Each must end by itself, within two minutes, whatever
 * servers and disks do. The messages of errors are shown in the pod's Events.
 */
export interface VolumeBringer {
  /** Unique, and the same in all releases. */
  readonly name: string;
  /** Undefined for volumes of other kinds. Only reads, so that it may be called at any time. */
  readonly volumeFor: (asked: AskedVolume) => Result<BroughtVolume> | undefined;
  readonly bring: (volume: BroughtVolume, asked: AskedVolume) => Promise<Result<BroughtPlace>>;
  /** Also called if `bring` failed, because it may have been done in part. */
  readonly takeAway: (volume: BroughtVolume) => Promise<Result<void>>;
  /** Present if each pod gets a place of its own. */
  readonly perPod?: {
    readonly open: (volume: BroughtVolume, asked: AskedVolume) => Promise<Result<BroughtPlace>>;
    readonly close: (volume: BroughtVolume, user: VolumeUser) => Promise<Result<void>>;
    /** The claim has changed while the pod runs. */
    readonly refresh?: (
      volume: BroughtVolume,
      asked: AskedVolume,
      place: BroughtPlace,
    ) => Promise<Result<void>>;
  };
  /** The peer stops. What pods have stays. */
  readonly close?: () => void;
}
