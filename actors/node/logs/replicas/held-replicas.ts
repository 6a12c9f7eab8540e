// The port to the copies of other peers' logs on this machine's disk.

import type { LogQuestion } from '../peer-query.ts';
import type { HeldFiles } from './replica-protocol.ts';

export interface HeldCopies {
  /** The names of the nodes whose logs have a copy here, by peer. */
  readonly nodes: () => Readonly<Record<string, string>>;
  /** Makes room for a peer, and tells what is here of it. */
  readonly begin: (peer: string, node: string, keptMs: number | undefined) => Promise<HeldFiles>;
  /** Takes a batch as it was sent, and tells how much of each file is here now. Errors: overloaded, corrupt. */
  readonly take: (peer: string, batch: Uint8Array) => Promise<readonly number[]>;
  /** Until when the copies of this peer's logs go. Undefined if there are none. */
  readonly writtenToMs: (peer: string) => number | undefined;
  /** Lines and the end of an answer, as in `found-line.ts`. */
  readonly search: (peer: string, question: LogQuestion) => AsyncIterable<unknown>;
}
