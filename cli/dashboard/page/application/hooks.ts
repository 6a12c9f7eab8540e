// Hooks for the data that only one page needs: live lists, single responses, and the user's permissions.

import { useEffect, useMemo, useState } from 'preact/hooks';
import type { AnyObject } from '../../objects.ts';
import { may } from '../cluster.ts';
import { follow, type Followed } from '../live.ts';

export interface LiveList<T> {
  readonly items: readonly T[];
  readonly isKnown: boolean;
  readonly isRefused: boolean;
}

/** Follows a collection while the component is shown. */
export function useList<T extends AnyObject>(path: string): LiveList<T> {
  const [{ value, isKnown, state }, left] = useMemo((): [Followed<T>, AbortController] => {
    const controller = new AbortController();
    return [follow<T>(path, controller.signal), controller];
  }, [path]);
  useEffect(() => () => left.abort(), [left]);
  const items = [...value.value.values()];
  return { items, isKnown: isKnown.value, isRefused: state.value === 'refused' };
}

/** Loads again whenever `key` changes. Undefined until the first result, and for a failure. */
export function useLoaded<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
): T | undefined {
  const [value, setValue] = useState<T | undefined>(undefined);
  useEffect(() => {
    const left = new AbortController();
    void load(left.signal)
      .catch(() => undefined)
      .then((loaded) => left.signal.aborted || setValue(loaded));
    return () => left.abort();
  }, [key]);
  return value;
}

/** Whether the user has all these permissions. Undefined until that is known. */
export const useMay = (...needs: Readonly<Record<string, string>>[]): boolean | undefined =>
  useLoaded(JSON.stringify(needs), async () => (await Promise.all(needs.map(may))).every(Boolean));
