// The port that reports a machine's disk and memory use.

export interface DiskState {
  readonly capacityBytes: number;
  /** The free space available to users other than root. */
  readonly availableBytes: number;
  readonly inodes: number;
  readonly inodesFree: number;
}

export interface MachineState {
  /** CPU time of all cores since the machine started; it only grows. */
  readonly cpuMs: number;
  readonly memoryBytes: number;
  /** Memory that is available without swapping. */
  readonly memoryAvailableBytes: number;
  /** Used memory, including the page cache. Linux only. */
  readonly memoryUsageBytes?: number;
  /** Anonymous memory of all processes. Linux only. */
  readonly memoryRssBytes?: number;
  /** The disk with pods, their logs and their volumes. */
  readonly disk: DiskState;
  /** The disk with images; absent when there are none. */
  readonly imageDisk?: DiskState;
  /** Whether images are on a different disk from pods and their logs. Default: false. */
  readonly hasOwnImageDisk?: boolean;
  readonly pidsMost: number;
  readonly pids: number;
}

export type ReadMachineState = () => Promise<MachineState>;
