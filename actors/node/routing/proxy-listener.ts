// The port for userspace proxy listeners, which accept the connections of a route.

import type { Duplex } from 'node:stream';
import type { Result } from '../../../runtime/index.ts';

export interface ListeningSocket {
  /** The port in use; the system chooses it when 0 was requested. */
  readonly port: number;
  /** Accepts no more connections; open ones continue. */
  readonly close: () => void;
}

export interface ProxyListener {
  /** Errors: conflict (the port is taken), forbidden (this user may not use it), unavailable. */
  readonly listen: (
    host: string,
    port: number,
    /** `client` is the address that the connection comes from. */
    onConnection: (connection: Duplex, client: string) => void,
  ) => Promise<Result<ListeningSocket>>;
}
