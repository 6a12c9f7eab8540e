// Adapter: limits how much garbage V8 lets a large heap collect. By default the heap grows to four times its live size.

import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

/** A changed flag makes V8 reject the code caches of libraries that load later, so small heaps keep the default. */
const LARGE_HEAP_BYTES = 128 * 1024 * 1024;
const GROWTH_PERCENT = 50;

/** Once the heap of this process is large, a full collection starts whenever it has grown by half. */
export function limitHeapGrowth(): void {
  const observer = new PerformanceObserver(() => {
    if (getHeapStatistics().used_heap_size < LARGE_HEAP_BYTES) return;
    observer.disconnect();
    setFlagsFromString(`--heap-growing-percent=${GROWTH_PERCENT}`);
  });
  observer.observe({ entryTypes: ['gc'] });
}
