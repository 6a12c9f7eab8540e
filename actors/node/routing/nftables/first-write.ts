// Finds the moment for the first write: until all parts of routing know what there is, the rules of the peer's last life
// are better than its own.

import { wait } from '../../../../runtime/index.ts';
import type { Clock, Logger } from '../../../../runtime/index.ts';

/** For parts that build on each other, and for what comes at once. */
const SETTLE_MS = 300;
/** A part that cannot tell must not keep changes from the kernel for ever. */
const WAIT_LIMIT_MS = 10_000;

export interface FirstWrite {
  /** For a part that has to find out what there is. It calls what this returns when it knows. */
  readonly expect: (part: string) => () => void;
  /** Resolves when it is time to write. `hasRules` asks whether the kernel has rules of an earlier life. */
  readonly due: (hasRules: () => Promise<boolean>) => Promise<void>;
}

export function createFirstWrite(clock: Clock, log: Logger): FirstWrite {
  const expected = new Set<string>();
  let complete = (): void => undefined;
  const untilComplete = (): Promise<void> =>
    new Promise((resolve) => {
      const limit = clock.setTimer(WAIT_LIMIT_MS, () => {
        log.warn('rules for packets are written before all is known', {
          why: `nothing was heard of ${[...expected].join(' and ')} for ${WAIT_LIMIT_MS} ms`,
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
