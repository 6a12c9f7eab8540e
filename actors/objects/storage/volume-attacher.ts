// The volume attacher port, for volumes that a machine must attach before the first pod uses them and detach after the
// last.
//
//   first pod --> attach (`bring`) --> open, for each pod ... close, for each pod --> detach (`takeAway`)

import type { PersistentVolumeSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { Result } from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** A pod's volume, with the zone's current objects for it. */
export interface RequestedVolume {
  readonly pod: Stored<'Pod'>;
  /** The volume's name in the pod spec. */
  readonly name: string;
  /** Has the field that gives the volume's type, such as `nfs` or `csi`. */
  readonly source: Readonly<Volume> | Readonly<PersistentVolumeSpec>;
  /** The PersistentVolume. It and the claim are absent for an inline volume. */
  readonly volume?: Stored<'PersistentVolume'>;
  readonly claim?: Stored<'PersistentVolumeClaim'>;
  /** Whether the pod mounts the volume read-only. */
  readonly isReadOnly: boolean;
}

/**
 * The record that is saved before a volume is attached. It suffices to detach the volume, even if all objects are gone
 * and the machine has rebooted. It is stored in a file, so it contains no secrets.
 */
export interface AttachedVolume {
  /** Pods with the same id share the attachment. The id is usable in a file name. */
  readonly id: string;
  /**
   * If the details differ from those of an earlier pod, the existing attachment is stale. It is detached before the
   * volume is attached again, which waits for the earlier pods to end.
   */
  readonly details: Readonly<Record<string, string>>;
}

/** The pod that a volume is opened for, and the volume's name in that pod. */
export interface VolumeUser {
  readonly podUid: string;
  readonly name: string;
}

export interface AttachedPath {
  /** The full path of a directory, or of a block device. */
  readonly path: string;
  readonly isDevice?: boolean;
  /** Whether only this machine's pods use the files. If so, the pod's user and group become their owners. */
  readonly isOwned: boolean;
  /** Whether the pod's `fsGroup` is applied to the files even if `isOwned` is false. */
  readonly takesGroup?: boolean;
  /** Whether `refresh` is called each minute. */
  readonly isRenewed?: boolean;
}

/**
 * The attacher for one type of volume. For each volume, only one call is in flight at a time. Calls are repeated after
 * a failure and after each start of the peer, so they must be idempotent. Each call must finish by itself within two
 * minutes, whatever servers and disks do. Error messages are shown in the pod's Events.
 */
export interface VolumeAttacher {
  /** The attacher's name, which must be unique and stay the same across releases. */
  readonly name: string;
  /** Undefined for volumes of other types. Has no side effects, so it may be called at any time. */
  readonly volumeFor: (asked: RequestedVolume) => Result<AttachedVolume> | undefined;
  readonly attach: (
    volume: AttachedVolume,
    asked: RequestedVolume,
  ) => Promise<Result<AttachedPath>>;
  /** Detaches the volume. Also called if attaching failed, because the volume may be partly attached. */
  readonly takeAway: (volume: AttachedVolume) => Promise<Result<void>>;
  /** Present if each pod gets a path of its own. */
  readonly perPod?: {
    readonly open: (
      volume: AttachedVolume,
      asked: RequestedVolume,
    ) => Promise<Result<AttachedPath>>;
    readonly close: (volume: AttachedVolume, user: VolumeUser) => Promise<Result<void>>;
    /** Called when the claim has changed while the pod runs. */
    readonly refresh?: (
      volume: AttachedVolume,
      asked: RequestedVolume,
      attached: AttachedPath,
    ) => Promise<Result<void>>;
  };
  /** Called when the peer stops. The pods' volumes stay attached. */
  readonly close?: () => void;
}
