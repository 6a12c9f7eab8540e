// Lets pods start once this machine has a network for them.

import type { Clock, Result } from '../../../../runtime/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';

/** A pod that waited this long is told why, and tried again. */
const WAIT_LIMIT_MS = 10_000;

export interface NetworkDoor {
  readonly open: () => void;
  /** Says why it is still closed. */
  readonly explain: (why: string) => void;
  /** Resolves when it is open, or fails after a while with the reason. */
  readonly pass: () => Promise<Result<void>>;
  /** Undefined when it is open. */
  readonly trouble: () => string | undefined;
}

export function createNetworkDoor(clock: Clock): NetworkDoor {
  let why: string | undefined = 'this node has no range for its pods yet';
  const waiting = new Set<() => void>();
  return {
    open: () => {
      why = undefined;
      for (const pass of waiting) pass();
    },
    explain: (reason) => (why = reason),
    trouble: () => why,
    pass: () =>
      new Promise((resolve) => {
        if (why === undefined) return resolve(ok(undefined));
        const settle = (): void => {
          timer.cancel();
          waiting.delete(settle);
          const sentence = `there is no network for pods: ${why}`;
          resolve(
            why === undefined ? ok(undefined) : failed(new SkeinError('unavailable', sentence)),
          );
        };
        const timer = clock.setTimer(WAIT_LIMIT_MS, settle);
        waiting.add(settle);
      }),
  };
}
