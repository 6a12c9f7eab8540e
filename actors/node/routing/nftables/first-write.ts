// Delays the first write to nftables: until every part of routing has synced, the rules left by the peer's previous run
// are more complete than the new rules.

import { wait } from '../../../../runtime/index.ts';
import type { Clock, Logger } from '../../../../runtime/index.ts';

/** Allows for parts that depend on each other, and for changes that follow immediately. */
const SETTLE_MS = 300;
/** A part that never syncs must not block changes to the kernel forever. */
const SYNC_TIMEOUT_MS = 10_000;

export interface FirstWrite {
  /** Registers a part that has to sync first. The part calls the returned function when it has synced. */
  readonly expect: (part: string) => () => void;
  /** Resolves when it is time to write. `hasRules` asks whether the kernel has rules from a previous run. */
  readonly due: (hasRules: () => Promise<boolean>) => Promise<void>;
}

export function createFirstWrite(clock: Clock, log: Logger): FirstWrite {
  const expected = new Set<string>();
  let complete = (): void => undefined;
  const untilComplete = (): Promise<void> =>
    new Promise((resolve) => {
      const limit = clock.setTimer(SYNC_TIMEOUT_MS, () => {
        log.warn('writing the nftables rules before routing has synced', {
          why: `waited ${SYNC_TIMEOUT_MS} ms for ${[...expected].join(' and ')}`,
        });
        resolve();
      });
      complete = () => {
        limit.cancel();
        resolve();
      };
    });
  return {
    expect: (part) => {
      expected.add(part);
      return () => {
        if (expected.delete(part) && expected.size === 0) complete();
      };
    },
    due: async (hasRules) => {
      await wait(clock, SETTLE_MS);
      if (expected.size === 0 || !(await hasRules()) || expected.size === 0) return;
      await untilComplete();
      await wait(clock, SETTLE_MS);
    },
  };
}
