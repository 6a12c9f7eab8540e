// A first-in first-out queue whose push and shift take constant time on average.

export interface Fifo<T> {
  readonly length: () => number;
  readonly push: (item: T) => void;
  /** Removes the oldest item; undefined when empty (check `length` first if T may be undefined). */
  readonly shift: () => T | undefined;
  readonly clear: () => void;
}

// Below this many freed slots, copying the tail would cost more than it frees.
const COMPACT_FROM = 1_024;

/** The queue is unbounded: its owner must enforce a limit. */
export function createFifo<T>(): Fifo<T> {
  let items: (T | undefined)[] = [];
  let head = 0;

  return {
    length: () => items.length - head,
    push: (item) => {
      items.push(item);
    },
    shift: () => {
      if (head === items.length) return undefined;
      const item = items[head];
      items[head++] = undefined;
      if (head === items.length) {
        items.length = 0;
        head = 0;
      } else if (head >= COMPACT_FROM && head * 2 > items.length) {
        items = items.slice(head);
        head = 0;
      }
      return item;
    },
    clear: () => {
      items = [];
      head = 0;
    },
  };
}
