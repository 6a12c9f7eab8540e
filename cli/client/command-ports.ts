// The ports of a command: time, randomness, and the requests and streams to peers. The simulator replaces them.
// Features add the ports of their own programs: see `SshPorts` and `BuilderPorts`.

import {
  createSystemClock,
  createSystemRandom,
  type Clock,
  type Random,
} from '../../runtime/index.ts';
import type { ApiTransport } from './api-transport.ts';
import { createHttpsTransport } from './https-transport.ts';

export interface CommandPorts {
  readonly clock: Clock;
  /** For the names of temporary objects. Secrets come from `node:crypto`. */
  readonly random: Random;
  readonly createTransport: () => ApiTransport;
}

export const SYSTEM_PORTS: CommandPorts = {
  clock: createSystemClock(),
  random: createSystemRandom(),
  createTransport: createHttpsTransport,
};

/** The ports of a terminal. */
export const portsOf = ({ ports }: { readonly ports?: CommandPorts }): CommandPorts =>
  ports ?? SYSTEM_PORTS;

/** Resolves after `delayMs`. Rejects with the signal's reason as soon as it aborts. */
export function delay(clock: Clock, delayMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = (): void => {
      timer.cancel();
      reject(signal?.reason as Error);
    };
    const timer = clock.setTimer(delayMs, () => {
      signal?.removeEventListener('abort', abort);
      resolve();
    });
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** Runs `act` again and again, each time after `intervalMs`, until the signal aborts. */
export async function repeatUntilAborted(
  clock: Clock,
  intervalMs: number,
  signal: AbortSignal,
  act: () => Promise<void> | void,
): Promise<void> {
  for (;;) {
    await delay(clock, intervalMs, signal).catch(() => undefined);
    if (signal.aborted) return;
    await act();
  }
}
