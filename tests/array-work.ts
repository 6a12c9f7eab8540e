// Counts the array elements that code visits: a measure of work that does not depend on the machine or its load.

const SCANNING = [
  'concat',
  'every',
  'filter',
  'find',
  'findIndex',
  'findLast',
  'flatMap',
  'forEach',
  'includes',
  'indexOf',
  'map',
  'reduce',
  'slice',
  'some',
  'toSorted',
  Symbol.iterator,
] as const;

const LONG_ARRAY = 100;

export interface ArrayWork {
  /** Each scan counts with the whole length of its array. */
  readonly elements: number;
  /** Where long arrays were scanned most often, if that was asked for. Finding it is slow. */
  readonly site: string;
}

export type MeasureWork = (run: () => Promise<unknown>, locates?: boolean) => Promise<ArrayWork>;

/** Replaces methods of Array.prototype, which slows all later code down: call it in a worker thread. */
export function countArrayWork(): MeasureWork {
  let elements = 0;
  let isLocating = false;
  const sites = new Map<string, number>();
  const prototype = Array.prototype as unknown as Record<
    PropertyKey,
    (...args: unknown[]) => unknown
  >;
  for (const name of SCANNING) {
    const original = prototype[name]!;
    prototype[name] = function (this: readonly unknown[], ...args: unknown[]): unknown {
      elements += this.length;
      if (isLocating && this.length >= LONG_ARRAY) {
        const site = new Error().stack!.split('\n')[2]!.trim();
        sites.set(site, (sites.get(site) ?? 0) + 1);
      }
      return Reflect.apply(original, this, args);
    };
  }
  return async (run, locates = false) => {
    isLocating = locates;
    elements = 0;
    sites.clear();
    await run();
    return { elements, site: [...sites].sort((a, b) => b[1] - a[1])[0]?.[0] ?? '' };
  };
}
