// A gate that holds back pod starts until this machine's pod network is ready.

import { failed, ok, SkeinError, type Clock, type Result } from '../../../../runtime/index.ts';

/** After this wait the pod's start fails with the reason, and is retried. */
const WAIT_TIMEOUT_MS = 10_000;

export interface NetworkGate {
  readonly open: () => void;
  /** Records why the gate is still closed. */
  readonly explain: (why: string) => void;
  /** Resolves when the gate is open, or fails after a timeout with the reason why it is closed. */
  readonly pass: () => Promise<Result<void>>;
  /** Why the gate is closed; undefined when it is open. */
  readonly problem: () => string | undefined;
}

export function createNetworkGate(clock: Clock): NetworkGate {
  let why: string | undefined =
    'this node has no pod CIDR yet; skein network shows whether any are left';
  const waiting = new Set<() => void>();
  return {
    open: () => {
      why = undefined;
      for (const pass of waiting) pass();
    },
    explain: (reason) => (why = reason),
    problem: () => why,
    pass: () =>
      new Promise((resolve) => {
        if (why === undefined) return resolve(ok(undefined));
        const settle = (): void => {
          timer.cancel();
          waiting.delete(settle);
          const sentence = `the pod network is not ready: ${why}`;
          resolve(
            why === undefined ? ok(undefined) : failed(new SkeinError('unavailable', sentence)),
          );
        };
        const timer = clock.setTimer(WAIT_TIMEOUT_MS, settle);
        waiting.add(settle);
      }),
  };
}
