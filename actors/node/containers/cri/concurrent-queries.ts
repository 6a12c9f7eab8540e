// Runs many queries to a container engine with limited concurrency.

import { ok, type Result } from '../../../../runtime/index.ts';

/** The maximum number of concurrent queries. */
const CONCURRENCY_LIMIT = 16;

/** Stops at the first failure. */
export async function queryEach<T>(
  items: readonly T[],
  ask: (item: T) => Promise<Result<unknown>>,
): Promise<Result<void>> {
  for (let at = 0; at < items.length; at += CONCURRENCY_LIMIT) {
    const results = await Promise.all(items.slice(at, at + CONCURRENCY_LIMIT).map(ask));
    for (const result of results) if (!result.ok) return result;
  }
  return ok(undefined);
}
