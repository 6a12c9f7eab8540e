// The port for the machine operations that `skein doctor --probe` needs.

import type { ProbeResult } from '../../../node/health/probe-result.ts';

export interface ProbeMachine {
  /** The command that evaluates the JavaScript in its next argument, with the Node.js that runs this peer. */
  readonly evaluate: readonly string[];
  /** The host paths that a container must mount to run the `evaluate` command: the executable and its libraries. */
  readonly paths: readonly string[];
  /** Accepts connections until the returned function is called. Does nothing if the port is taken. */
  readonly listen: (address: string, port: number) => Promise<() => void>;
  /** Resolves with the reason if no TCP connection can be made. */
  readonly connect: (address: string, port: number) => Promise<string | undefined>;
  /** The last result outlives a restart of the peer. Neither function rejects. */
  readonly load: () => Promise<ProbeResult | undefined>;
  readonly save: (result: ProbeResult) => Promise<void>;
}
