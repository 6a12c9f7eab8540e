// The port for path probes: packets echoed by another machine over the pod network.

import type { Result } from '../../../../runtime/index.ts';

export interface PathProbes {
  /** Whether a packet of this size, with its headers, comes back from the machine with this tunnel address in time. */
  readonly ask: (address: string, bytes: number, limitMs: number) => Promise<boolean>;
  /** Whether the machine's kernel responds. On a direct path it does so even while its peer is down. */
  readonly isUp: (address: string, limitMs: number) => Promise<boolean>;
  /**
   * Sends a packet of this size with the don't-fragment bit to a closed UDP port of an underlay address. True if the
   * machine's kernel refuses it in time, which proves that it has arrived.
   */
  readonly isDelivered: (
    address: string,
    port: number,
    bytes: number,
    limitMs: number,
  ) => Promise<boolean>;
  /** The first addresses of a host name; none if it cannot be resolved. */
  readonly lookUp: (name: string) => Promise<readonly string[]>;
  readonly close: () => void;
}

/** Also starts answering other machines' probes. `mayAsk` recognises them by their tunnel addresses. */
export type OpenPathProbes = (
  address: string,
  port: number,
  mayAsk: (address: string) => boolean,
) => Promise<Result<PathProbes>>;
