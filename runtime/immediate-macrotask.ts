// Adapter: waits until all promises that can settle now have settled.

/**
 * Node runs all microtasks between any two immediates. Immediates that are queued together share one iteration of the
 * event loop, whose system calls cost more than a step of the simulator.
 */
const IMMEDIATES_PER_ITERATION = 64;

const waiting: (() => void)[] = [];
let queuedImmediates = 0;

function resumeNext(): void {
  queuedImmediates--;
  waiting.shift()?.();
}

/** Resolves in a later macrotask: all microtasks queued until then have run, however long their chain. */
export function nextMacrotask(): Promise<void> {
  return new Promise((resolve) => {
    waiting.push(resolve);
    if (queuedImmediates >= waiting.length) return;
    queuedImmediates += IMMEDIATES_PER_ITERATION;
    for (let count = 0; count < IMMEDIATES_PER_ITERATION; count++) setImmediate(resumeNext);
  });
}
