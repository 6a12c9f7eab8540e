// The port to a place outside the cluster that gets all logs, and how far it has them.

import type { HeldFiles } from '../replicas/replica-protocol.ts';
import type { LokiStream } from './loki-lines.ts';

export type Cursor = Omit<HeldFiles, 'roomBytes'>;

export interface LogTarget {
  /** Resolves when they are there, or surely unwanted. Rejects when they must be sent again. */
  readonly push: (streams: readonly LokiStream[]) => Promise<void>;
  readonly readCursor: () => Promise<Cursor>;
  readonly writeCursor: (cursor: Cursor) => Promise<void>;
}
