// The port for an external log sink, and the cursor that says how much it has received.

import type { HeldFiles } from '../replicas/replica-protocol.ts';
import type { LokiStream } from './loki-lines.ts';

export type Cursor = Omit<HeldFiles, 'roomBytes'>;

export interface LogTarget {
  /** Resolves when the lines are stored, or permanently rejected. Rejects when they must be sent again. */
  readonly push: (streams: readonly LokiStream[]) => Promise<void>;
  /** For the doctor: why pushes fail now, or why lines were rejected within the last hour. */
  readonly problem: () => string | undefined;
  readonly readCursor: () => Promise<Cursor>;
  readonly writeCursor: (cursor: Cursor) => Promise<void>;
}
