// Delays the first write to nftables: until every part of routing has synced, the rules left by the peer's previous run
// are more complete than the new rules.

import { wait, type Clock, type Logger } from '../../../../runtime/index.ts';
import type { Ruleset } from './ruleset.ts';

/** Allows for parts that depend on each other, and for changes that follow immediately. */
const SETTLE_MS = 300;
/** A part that makes no progress must not block changes to the kernel forever. */
const SYNC_TIMEOUT_MS = 10_000;

export interface FirstWrite {
  readonly expect: Ruleset['expect'];
  /** Resolves when it is time to write. `hasRules` asks whether the kernel has rules from a previous run. */
  readonly due: (hasRules: () => Promise<boolean>) => Promise<void>;
}

export function createFirstWrite(clock: Clock, log: Logger): FirstWrite {
  const expected = new Map<string, () => number>();
  let complete = (): void => undefined;
  const untilComplete = (): Promise<void> =>
    new Promise((resolve) => {
      const before = [...expected.values()].map((loaded) => ({ loaded, count: loaded() }));
      const limit = clock.setTimer(SYNC_TIMEOUT_MS, () => {
        if (before.some(({ loaded, count }) => loaded() > count)) return resolve(untilComplete());
        log.warn('writing the nftables rules before routing has synced', {
          why: `waited ${SYNC_TIMEOUT_MS} ms for ${[...expected.keys()].join(' and ')}`,
        });
        resolve();
      });
      complete = () => {
        limit.cancel();
        resolve();
      };
    });
  return {
    expect: (part, loaded = () => 0) => {
      expected.set(part, loaded);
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
