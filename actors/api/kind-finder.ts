// Finds the kind that an API path names, even if this peer has not seen its definition yet.

import { noSuchPath } from './status.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';
import type { ApiOptions } from './options.ts';
import type { ResourceRoute } from './request/route.ts';

const BARRIER_TIMEOUT_MS = 2_000;

/** Returns the kind at a path, or throws 404 once it is certain that there is none. */
export function createKindFinder({
  objects,
  store,
}: Pick<ApiOptions, 'objects' | 'store'>): (route: ResourceRoute) => Promise<ServedKind> {
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<unknown> | undefined;
  /**
   * Requests that arrive during a read barrier share the next barrier, so that misspelt paths do not cost a round trip
   * each.
   */
  const caughtUp = (): Promise<unknown> => {
    next ??= running.then(() => {
      next = undefined;
      running = store.barrier(BARRIER_TIMEOUT_MS);
      return running;
    });
    return next;
  };
  return async ({ group, version, plural, isDeep }) => {
    if (isDeep === true) throw noSuchPath();
    const find = (): ServedKind | undefined => objects.view.kinds().at(group, version, plural);
    const known = find();
    if (known !== undefined) return known;
    // Only a group with a dot can be a custom group, though some built-in groups have a dot too.
    if (group.includes('.')) await caughtUp();
    const found = find();
    if (found === undefined) throw noSuchPath();
    return found;
  };
}
