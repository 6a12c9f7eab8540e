// What is wrong with backups, as the doctor gets it.

export interface BackupFinding {
  readonly isFault: boolean;
  readonly sentence: string;
  readonly remedy: string;
}

export interface BackupProblem {
  /** The age of the last scheduled backup, if it is too old. */
  readonly lateHours?: number;
  readonly failure?: { readonly by: string; readonly why: string };
  /** The claims of which that backup has no consistent copy. */
  readonly gaps?: readonly BackupFinding[];
  /** About the settings of the schedule, and about verifications. */
  readonly others?: readonly BackupFinding[];
}
