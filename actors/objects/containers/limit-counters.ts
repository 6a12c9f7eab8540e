// What the kernel counts about the limits of a container's cgroup.

export interface LimitCounters {
  /** The scheduler's periods in which the container ran under a CPU limit, and those in which it reached it. */
  readonly cpuPeriods: number;
  readonly throttledPeriods: number;
  /** Processes that were killed for lack of memory. The container may have survived that. */
  readonly oomKills: number;
  readonly processes: number;
  /** Those among its oldest processes that a signal has stopped. */
  readonly stoppedProcesses: number;
  /** Processes and threads that could not be created, because a limit on their number was reached. */
  readonly refusedForks: number;
}

/** How often an instance has met the limits of its cgroup. */
export interface LimitUsage extends LimitCounters {
  readonly podUid: string;
  readonly name: string;
}
