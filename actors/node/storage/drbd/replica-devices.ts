// The port for the devices that hold volume replicas on this machine.

import type { Result } from '../../../../runtime/index.ts';
import type { VolumeTrash } from '../../../objects/storage/volume-trash.ts';
import type { ReplicaStep } from './replica-steps.ts';
import type { Device } from './device.ts';

/** Identifies a volume's replica on this machine. */
export interface LocalReplica {
  readonly volume: string;
  /** The volume's number, from which the DRBD minor number and the port are derived. */
  readonly number: number;
  readonly sizeBytes: number;
  /** The shared secret with which the replicas authenticate each other. */
  readonly secret: string;
}

/** The steps that touch the machine. */
export type DeviceStep = Exclude<ReplicaStep, { type: 'rest' | 'decide' }>;

/** The state of all volume replicas on this machine. */
export interface MachineReplicas {
  readonly files: readonly {
    readonly volume: string;
    readonly number: number;
    readonly id: string;
  }[];
  readonly devices: ReadonlyMap<number, Device>;
  /** The addresses that devices connect to. */
  readonly connections: ReadonlyMap<number, string>;
  /** The names of the mounted volumes. */
  readonly mounted: ReadonlySet<string>;
}

export interface ReplicaDevices {
  /** The address at which other machines reach this machine's replicas. */
  readonly address: () => string;
  /** What this machine lacks, with a remedy; undefined if it can hold replicas. */
  readonly missing: () => Promise<string | undefined>;
  /** Whether this machine can make a point-in-time clone of a volume. Called only if `missing` reports nothing. */
  readonly canClone: () => Promise<boolean>;
  /** Reads the state of all replicas, without ever blocking on a device. */
  readonly inspect: () => Promise<Result<MachineReplicas>>;
  /** Ends within a minute even if devices hang. Idempotent. Errors: too-large if the disk has no free space. */
  readonly act: (replica: LocalReplica, step: DeviceStep) => Promise<Result<void>>;
  /** Has the replicas that a step has removed or replaced. */
  readonly trash: VolumeTrash;
}
