// The interface for sending and receiving datagrams: UDP in production.

import type { HostPort } from '../links/host-port.ts';

export interface DatagramSocket {
  /** The port at which other peers reach the socket, on all of its addresses. */
  readonly port: number;
  /** Sends a datagram without any guarantee; losses are not reported. */
  readonly send: (bytes: Uint8Array, to: HostPort) => void;
  readonly close: () => void;
}

/** The receiver may keep `bytes`. */
export type Received = (bytes: Uint8Array, from: HostPort) => void;
