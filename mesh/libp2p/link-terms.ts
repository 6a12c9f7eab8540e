// What the two sides of a link exchanged in its handshake, for datagrams and dedicated connections.

import type { DatagramOffer } from '../datagram/datagrams.ts';

export interface LinkTerms {
  /** Both sides' parts of the link's keys, and their ports for datagrams. */
  readonly own: DatagramOffer;
  readonly other: DatagramOffer;
  /** Whether the other side accepts a dedicated connection for the Raft log's lane; peers of 0.1.0 do not. */
  readonly hasExpress: boolean;
}
