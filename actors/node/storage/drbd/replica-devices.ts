// The port to what keeps the copies of replicated volumes on this machine.

import type { Result } from '../../../../runtime/index.ts';
import type { CopyStep } from './replica-steps.ts';
import type { Device } from './device.ts';

/** What a volume is on this machine. */
export interface CopyPlace {
  readonly volume: string;
  /** The device and the port follow from it. */
  readonly number: number;
  readonly sizeBytes: number;
  /** Whoever connects proves that he knows it. */
  readonly secret: string;
}

/** The steps that touch the machine. */
export type DeviceStep = Exclude<CopyStep, { type: 'rest' | 'decide' }>;

/** All that this machine has of replicated volumes. */
export interface MachineCopies {
  readonly files: readonly {
    readonly volume: string;
    readonly number: number;
    readonly id: string;
  }[];
  readonly devices: ReadonlyMap<number, Device>;
  /** The addresses that devices connect to. */
  readonly connections: ReadonlyMap<number, string>;
  /** The names of volumes. */
  readonly mounted: ReadonlySet<string>;
}

export interface CopyDevices {
  /** The address at which other machines reach copies here. */
  readonly address: string;
  /** What this machine lacks, with what to do about it; undefined when it can keep copies. */
  readonly missing: () => Promise<string | undefined>;
  /** Whether it can make a copy of a volume's data at one moment. Asked only if nothing is missing. */
  readonly canClone: () => Promise<boolean>;
  /** Never waits for a device. */
  readonly look: () => Promise<Result<MachineCopies>>;
  /** Ends within a minute, whatever devices do. May be repeated. Errors: too-large if the disk has no room. */
  readonly act: (place: CopyPlace, step: DeviceStep) => Promise<Result<void>>;
}
