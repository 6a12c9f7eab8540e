// Adapter: keeps V8's young generation small while a peer loads. It would reach 32 MB before runtime/heap-growth.ts
// takes over, and it does not shrink under load.

import { setFlagsFromString } from 'node:v8';

const DEFAULT_HEAP_FLAGS = '--heap-growing-percent=0 --semi-space-growth-factor=2';
const LOADING_HEAP_FLAGS = '--heap-growing-percent=30 --semi-space-growth-factor=1';

let isHeapSmall = false;

/** Takes effect with the next script. */
export function keepHeapSmall(): void {
  isHeapSmall = true;
}

/** V8 accepts a code cache only under the flags that it was written with. */
export function withDefaultHeapFlags<T>(compile: () => T): T {
  if (!isHeapSmall) return compile();
  setFlagsFromString(DEFAULT_HEAP_FLAGS);
  try {
    return compile();
  } finally {
    setFlagsFromString(LOADING_HEAP_FLAGS);
  }
}
