// Wakes a loop that waits for work. A call while the loop is awake is remembered.

export interface Wake {
  readonly wake: () => void;
  /** Resolves after the next call of `wake`, or at once if `wake` was called earlier. */
  readonly asleep: () => Promise<void>;
}

export function createWake(): Wake {
  let isWoken = false;
  let resume: (() => void) | undefined;
  return {
    wake: () => {
      isWoken = true;
      resume?.();
    },
    asleep: async () => {
      if (!isWoken) await new Promise<void>((resolve) => (resume = resolve));
      resume = undefined;
      isWoken = false;
    },
  };
}
