// The kubelet's eviction signals: what a machine can run short of, and how much is left. Pure.

import type { DiskState, MachineState } from '../../../objects/containers/machine-state.ts';

export type Signal =
  | 'memory.available'
  | 'nodefs.available'
  | 'nodefs.inodesFree'
  | 'imagefs.available'
  | 'imagefs.inodesFree'
  | 'pid.available';

/** The conditions of a Node that these signals set. */
export type Pressure = 'MemoryPressure' | 'DiskPressure' | 'PIDPressure';

export interface Reading {
  readonly available: number;
  readonly capacity: number;
}

export type Readings = ReadonlyMap<Signal, Reading>;

export function readingsOf(machine: MachineState): Readings {
  const { disk, imageDisk } = machine;
  return new Map<Signal, Reading>([
    [
      'memory.available',
      { available: machine.memoryAvailableBytes, capacity: machine.memoryBytes },
    ],
    ['nodefs.available', bytesOf(disk)],
    ['nodefs.inodesFree', inodesOf(disk)],
    ...(imageDisk === undefined
      ? []
      : ([
          ['imagefs.available', bytesOf(imageDisk)],
          ['imagefs.inodesFree', inodesOf(imageDisk)],
        ] as const)),
    ['pid.available', { available: machine.pidsMost - machine.pids, capacity: machine.pidsMost }],
  ]);
}

const bytesOf = (disk: DiskState): Reading => ({
  available: disk.availableBytes,
  capacity: disk.capacityBytes,
});

const inodesOf = (disk: DiskState): Reading => ({
  available: disk.inodesFree,
  capacity: disk.inodes,
});

export function pressureOf(signal: Signal): Pressure {
  if (signal === 'memory.available') return 'MemoryPressure';
  return signal === 'pid.available' ? 'PIDPressure' : 'DiskPressure';
}
