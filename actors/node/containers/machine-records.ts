// The port for a durable list of records on this machine, so that a restarted peer can undo what was done.

import type { Result } from '../../../runtime/index.ts';

export interface MachineRecords<T> {
  readonly read: () => Promise<Result<readonly T[]>>;
  /** Replaces all records. Once this resolves, the records survive a crash of the machine. */
  readonly write: (records: readonly T[]) => Promise<Result<void>>;
}
