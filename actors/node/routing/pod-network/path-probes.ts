// The port for packets that find out what gets to another machine in the network of pods, and back.

import type { Result } from '../../../../runtime/index.ts';

export interface WayProbes {
  /** Whether a packet of this size, with its headers, comes back from the machine with this tunnel address in time. */
  readonly ask: (address: string, bytes: number, limitMs: number) => Promise<boolean>;
  /** Whether the machine's kernel answers at all. It does without its peer, where packets reach it without that. */
  readonly isUp: (address: string, limitMs: number) => Promise<boolean>;
  readonly close: () => void;
}

/** Also answers other machines from now on. `mayAsk` tells them by their tunnel addresses. */
export type OpenWayProbes = (
  address: string,
  port: number,
  mayAsk: (address: string) => boolean,
) => Promise<Result<WayProbes>>;
