// The parameters that both sides of a link exchanged in the handshake, for datagrams and dedicated connections.

import type { DatagramOffer } from '../datagram/datagrams.ts';

export interface LinkTerms {
  /** Each side's contribution to the link's keys, and its port for datagrams. */
  readonly own: DatagramOffer;
  readonly other: DatagramOffer;
  /** Whether the other side accepts a dedicated connection for the Raft log's lane. */
  readonly hasExpress: boolean;
}
