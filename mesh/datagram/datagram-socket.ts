// The interface for sending and receiving datagrams: UDP in production.

export interface Endpoint {
  /** An IP address as text. */
  readonly host: string;
  readonly port: number;
}

export interface DatagramSocket {
  /** The port at which other peers reach the socket, on all of its addresses. */
  readonly port: number;
  /** Sends a datagram without any guarantee; losses are not reported. */
  readonly send: (bytes: Uint8Array, to: Endpoint) => void;
  readonly close: () => void;
}

/** The receiver may keep `bytes`. */
export type Received = (bytes: Uint8Array, from: Endpoint) => void;
