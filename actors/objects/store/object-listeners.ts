// Notifies listeners of changed objects, by kind.

import type { KindId } from '../../kinds/kinds.ts';
import { formatObjectKey } from './object-keys.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';

export interface ObjectListeners {
  readonly watch: ObjectView['watch'];
  /** Reports the changes, one by one, to the present listeners. */
  readonly announce: (changes: readonly ObjectChange[]) => void;
  readonly isEmpty: () => boolean;
}

interface Listener {
  readonly kinds: ReadonlySet<KindId> | 'all';
  readonly changed: (change: ObjectChange) => void;
  open: boolean;
}

/**
 * A listener that throws must not stop other listeners or the applying of the Raft log, so the error is rethrown later.
 */
function notify({ changed }: Listener, change: ObjectChange): void {
  try {
    changed(change);
  } catch (thrown) {
    const error = thrown instanceof Error ? thrown : new Error(String(thrown));
    error.message = `while processing ${formatObjectKey(change.key)}: ${error.message}`;
    void Promise.reject(error);
  }
}

export function createObjectListeners(): ObjectListeners {
  const listeners = new Set<Listener>();
  return {
    watch: (kinds, changed) => {
      const meant = kinds === 'all' ? kinds : new Set(kinds);
      const listener: Listener = { kinds: meant, changed, open: true };
      listeners.add(listener);
      return () => {
        listener.open = false;
        listeners.delete(listener);
      };
    },
    announce: (changes) => {
      const present = [...listeners];
      for (const change of changes) {
        for (const listener of present) {
          if (!listener.open) continue;
          if (listener.kinds === 'all' || listener.kinds.has(change.kind)) notify(listener, change);
        }
      }
    },
    isEmpty: () => listeners.size === 0,
  };
}
