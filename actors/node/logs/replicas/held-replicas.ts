// The port for the replicas of other peers' pod logs on this machine's disk.

import type { PeerLogQuery } from '../peer-query.ts';
import type { HeldFiles } from './replica-protocol.ts';

export interface HeldLogReplicas {
  /** The names of the nodes whose logs are replicated here, by peer. */
  readonly nodes: () => Readonly<Record<string, string>>;
  /** Prepares to receive a peer's logs, and returns which of its files this peer already holds. */
  readonly begin: (
    peer: string,
    node: string,
    retentionMs: number | undefined,
  ) => Promise<HeldFiles>;
  /**
   * Stores a batch in its wire format, and returns how many bytes of each file the replica now has. Errors: overloaded,
   * corrupt.
   */
  readonly take: (peer: string, batch: Uint8Array) => Promise<readonly number[]>;
  /** The time up to which this peer's logs are replicated here. Undefined if there is no replica. */
  readonly writtenToMs: (peer: string) => number | undefined;
  /** Yields the matching lines and then the end marker, as defined in `found-line.ts`. */
  readonly search: (peer: string, query: PeerLogQuery) => AsyncIterable<unknown>;
}
