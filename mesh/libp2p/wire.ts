// Dials a single address, and turns a stream into a connection, below libp2p's own dial queue.
//
// libp2p's queue joins all dials to one peer and tries their addresses one after the other, so an address that drops
// packets delays the one that works. Here each address is dialled separately: see dial-race.ts.

import type {
  ComponentLogger,
  Connection,
  Logger,
  MultiaddrConnection,
  Upgrader,
} from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';

/** The components of the node that are used here; libp2p does not export their type. */
interface WireComponents {
  readonly upgrader: Upgrader;
  readonly logger: ComponentLogger;
  readonly transportManager: {
    readonly dial: (
      address: Multiaddr,
      options: {
        readonly signal: AbortSignal;
        readonly onProgress: (event: { readonly type: string }) => void;
      },
    ) => Promise<Connection>;
    readonly getAddrs: () => readonly Multiaddr[];
  };
}

export interface Wire {
  /**
   * Dials this address; with a peer id in it, only that peer is accepted. `answered` is called when the connection is
   * accepted.
   */
  readonly dial: (
    address: Multiaddr,
    signal: AbortSignal,
    answered: () => void,
  ) => Promise<Connection>;
  /** Encrypts and multiplexes the connection, as the dialling side. */
  readonly upgradeOutbound: (raw: MultiaddrConnection, signal: AbortSignal) => Promise<Connection>;
  /**
   * Encrypts and multiplexes the connection, as the accepting side. The connection then arrives like any inbound
   * connection.
   */
  readonly upgradeInbound: (raw: MultiaddrConnection, signal: AbortSignal) => Promise<void>;
  /** The addresses that the node listens on; for a wildcard, the machine's present addresses. */
  readonly listened: () => readonly Multiaddr[];
  readonly logger: (part: string) => Logger;
}

export function createWire({ upgrader, logger, transportManager }: WireComponents): Wire {
  return {
    dial: (address, signal, answered) => {
      const onProgress = ({ type }: { readonly type: string }): void => {
        if (type === 'upgrader:encrypt-outbound-connection') answered();
      };
      return transportManager.dial(address, { signal, onProgress });
    },
    upgradeOutbound: (raw, signal) => upgrader.upgradeOutbound(raw, { signal }),
    upgradeInbound: (raw, signal) => upgrader.upgradeInbound(raw, { signal }),
    listened: () => transportManager.getAddrs(),
    logger: (part) => logger.forComponent(part),
  };
}
